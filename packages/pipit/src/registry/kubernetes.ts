export * from "@pipit/registry-drivers/kubernetes";
