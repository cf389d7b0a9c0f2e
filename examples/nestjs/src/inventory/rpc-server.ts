import { type BeforeApplicationShutdown, Injectable, type OnApplicationBootstrap } from "@nestjs/common";
import { createServer } from "pipit";
import { Inventory } from "../contract";
import { httpExceptionsToRpc } from "../errors";
import { InventoryService } from "./inventory.service";

/** Serves the providers over RPC for as long as the application runs. */
@Injectable()
export class RpcServer implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private readonly server = createServer().use(httpExceptionsToRpc);
  port = 0;

  constructor(inventory: InventoryService) {
    this.server.handle(Inventory, inventory);
  }

  async onApplicationBootstrap(): Promise<void> {
    ({ port: this.port } = await this.server.listen({ port: process.env.INVENTORY_PORT ?? 50051 }));
  }

  /** Graceful shutdown: running calls finish first. */
  async beforeApplicationShutdown(): Promise<void> {
    await this.server.close();
  }
}
