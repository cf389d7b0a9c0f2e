import { NestFactory } from "@nestjs/core";
import { InventoryModule } from "./inventory.module";
import { RpcServer } from "./rpc-server";

async function bootstrap(): Promise<void> {
  const app = await NestFactory.createApplicationContext(InventoryModule);
  app.enableShutdownHooks();
  console.log(`Listening on port ${app.get(RpcServer).port}`);
}
void bootstrap();
