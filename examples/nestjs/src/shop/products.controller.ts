import { Controller, Get, Param, ParseIntPipe, Query } from "@nestjs/common";
import type { Product, Quote } from "../contract";
import { InventoryService } from "../inventory/inventory.service";

@Controller("products")
export class ProductsController {
  constructor(private readonly inventory: InventoryService) {}

  @Get(":sku")
  get(@Param("sku") sku: string): Promise<Product> {
    return this.inventory.getProduct(sku);
  }

  @Get(":sku/quote")
  quote(@Param("sku") sku: string, @Query("quantity", ParseIntPipe) quantity: number): Promise<Quote> {
    return this.inventory.quote({ sku, quantity });
  }
}
