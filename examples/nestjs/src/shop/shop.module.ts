import { Module } from "@nestjs/common";
import { InventoryClientModule } from "./inventory-client";
import { ProductsController } from "./products.controller";

// The monolith imported InventoryModule here.
@Module({ imports: [InventoryClientModule], controllers: [ProductsController] })
export class ShopModule {}
