export * from "@pipit/registry-drivers/nacos";
