export * from "@pipit/registry-drivers/zookeeper";
