export * from "@pipit/dubbo/nacos";
