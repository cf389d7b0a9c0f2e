export * from "@pipit/registry-drivers/driver";
