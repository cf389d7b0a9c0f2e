import { Injectable, Module, type OnApplicationShutdown } from "@nestjs/common";
import { createClient } from "pipit";
import { Inventory, type Product, type Quote, type QuoteRequest } from "../contract";
import { rethrowAsHttpException } from "../errors";
import { InventoryService } from "../inventory/inventory.service";

/** While no instance is reachable, calls fail at once instead of waiting for a restart. */
const callOptions = { waitForReady: false };

/** Has the public methods of `InventoryService`, and balances their calls among its instances. */
@Injectable()
class InventoryClient implements Pick<InventoryService, keyof InventoryService>, OnApplicationShutdown {
  private readonly client = createClient({ target: (process.env.INVENTORY ?? "127.0.0.1:50051").split(",") });
  private readonly inventory = this.client.service(Inventory);

  getProduct(sku: string): Promise<Product> {
    return this.inventory.getProduct(sku, callOptions).catch(rethrowAsHttpException);
  }

  quote(request: QuoteRequest): Promise<Quote> {
    return this.inventory.quote(request, callOptions).catch(rethrowAsHttpException);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.client.close();
  }
}

/** Replaces `InventoryModule`: whatever injects `InventoryService` gets the client. */
@Module({ providers: [{ provide: InventoryService, useClass: InventoryClient }], exports: [InventoryService] })
export class InventoryClientModule {}
