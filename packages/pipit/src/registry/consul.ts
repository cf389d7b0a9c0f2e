export * from "@pipit/registry/consul";
