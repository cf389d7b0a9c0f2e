import {
  Injectable,
  Module,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleInit,
  Scope,
} from "@nestjs/common";
import { ModuleRef } from "@nestjs/core";
import { createServer } from "pipit";
import { Inventory } from "../contract";
import { sendHttpExceptions } from "../errors";
import { InventoryModule } from "./inventory.module";
import { InventoryService } from "./inventory.service";

/** Serves the providers over RPC for as long as the application runs. */
@Injectable()
export class RpcServer implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly server = createServer().use(sendHttpExceptions);
  port = 0;

  constructor(inventory: InventoryService) {
    this.server.handle(Inventory, inventory);
  }

  async onApplicationBootstrap(): Promise<void> {
    ({ port: this.port } = await this.server.listen({ port: process.env.INVENTORY_PORT ?? 50051 }));
  }

  /** Lets running calls finish. Earlier hooks run before the HTTP requests have ended, which may still call this server. */
  async onApplicationShutdown(): Promise<void> {
    await this.server.close();
  }
}

@Module({ imports: [InventoryModule], providers: [RpcServer] })
export class RpcServerModule implements OnModuleInit {
  constructor(private readonly moduleRef: ModuleRef) {}

  /** NestJS calls no hooks of a provider that has a request-scoped dependency, so the server would never listen. */
  onModuleInit(): void {
    if (this.moduleRef.introspect(RpcServer).scope !== Scope.DEFAULT) {
      throw new Error("RpcServer depends on a request-scoped provider. Pass per-request data as arguments instead");
    }
  }
}
