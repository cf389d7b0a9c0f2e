export * from "@pipit/registry-drivers/consul";
