export * from "@pipit/registry/driver";
