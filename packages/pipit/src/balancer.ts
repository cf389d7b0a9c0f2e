export * from "@pipit/balancer";
