export * from "@pipit/registry/nacos";
