export * from "@pipit/registry";
