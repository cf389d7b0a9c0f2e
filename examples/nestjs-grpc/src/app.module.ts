import { ReflectionService } from "@grpc/reflection";
import { Module } from "@nestjs/common";
import type { GrpcOptions } from "@nestjs/microservices";
import { StockController } from "./stock.controller";

@Module({ controllers: [StockController] })
export class AppModule {}

/** The same options serve both transports. */
export const grpcOptions: GrpcOptions["options"] = {
  package: "shop",
  protoPath: "stock.proto",
  loader: { keepCase: true, longs: String, enums: String, defaults: true },
  gracefulShutdown: true,
  onLoadPackageDefinition: (definition, server) => new ReflectionService(definition).addToServer(server),
};
