export * from "@pipit/grpc/wire";
