import { Injectable, type OnApplicationShutdown } from "@nestjs/common";
import { type Client, createClient } from "pipit";
import { Inventory } from "../contract";

/** The injection token of the typed inventory client. A test can override it with a plain object. */
export const INVENTORY = Symbol("Inventory");
export type InventoryClient = Client<typeof Inventory>;

/** Owns the connections to the inventory service. */
@Injectable()
export class InventoryConnection implements OnApplicationShutdown {
  readonly client = createClient({ target: `127.0.0.1:${process.env.INVENTORY_PORT ?? 50051}` });

  async onApplicationShutdown(): Promise<void> {
    await this.client.close();
  }
}

export const inventoryProvider = {
  provide: INVENTORY,
  inject: [InventoryConnection],
  useFactory: ({ client }: InventoryConnection): InventoryClient => client.service(Inventory),
};
