export * from "@pipit/dubbo/zookeeper";
