import { NestFactory } from "@nestjs/core";
import { RpcServer, RpcServerModule } from "./rpc-server";

async function bootstrap(): Promise<void> {
  const app = await NestFactory.createApplicationContext(RpcServerModule);
  app.enableShutdownHooks();
  console.log(`Listening on port ${app.get(RpcServer).port}`);
}
void bootstrap();
