import { ConflictException, Injectable, NotFoundException } from "@nestjs/common";
import type { Implementation } from "pipit";
import type { Inventory, Reservation, Stock } from "../contract";

/** An ordinary provider. Its methods are the handlers of the contract. */
@Injectable()
export class InventoryService implements Implementation<typeof Inventory> {
  private readonly stock = new Map([["tea", 3]]);

  getStock({ sku }: { sku: string }): Stock {
    const available = this.stock.get(sku);
    if (available === undefined) throw new NotFoundException(`Unknown product ${sku}`);
    return { sku, available };
  }

  reserve({ sku, quantity }: Reservation): Stock {
    const { available } = this.getStock({ sku });
    if (quantity > available) throw new ConflictException(`Only ${available} left`);
    this.stock.set(sku, available - quantity);
    return this.getStock({ sku });
  }
}
