import { NestFactory } from "@nestjs/core";
import type { MicroserviceOptions } from "@nestjs/microservices";
import { AppModule, grpcOptions } from "./app.module";
import { PipitStrategy } from "./pipit-strategy";

async function main(): Promise<void> {
  const port = process.env.PORT ?? "50051";
  const options = { ...grpcOptions, url: `127.0.0.1:${port}` };
  // On grpc-js, the second argument was { transport: Transport.GRPC, options }.
  const app = await NestFactory.createMicroservice<MicroserviceOptions>(AppModule, {
    strategy: new PipitStrategy(options),
  });
  await app.enableShutdownHooks().listen();
  console.log(`Listening on port ${port}`);
}

void main();
