export * from "@pipit/registry-drivers/etcd";
