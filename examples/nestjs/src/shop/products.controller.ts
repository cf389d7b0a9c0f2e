import { Controller, Get, Inject, Param, Post } from "@nestjs/common";
import type { Stock } from "../contract";
import { INVENTORY, type InventoryClient } from "./inventory-client";

@Controller("products")
export class ProductsController {
  constructor(@Inject(INVENTORY) private readonly inventory: InventoryClient) {}

  @Get(":sku")
  get(@Param("sku") sku: string): Promise<Stock> {
    return this.inventory.getStock({ sku });
  }

  @Post(":sku/orders")
  order(@Param("sku") sku: string): Promise<Stock> {
    return this.inventory.reserve({ sku, quantity: 1 });
  }
}
