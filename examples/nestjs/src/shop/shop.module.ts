import { Module } from "@nestjs/common";
import { APP_FILTER } from "@nestjs/core";
import { RpcErrorFilter } from "../errors";
import { InventoryConnection, inventoryProvider } from "./inventory-client";
import { ProductsController } from "./products.controller";

@Module({
  controllers: [ProductsController],
  providers: [InventoryConnection, inventoryProvider, { provide: APP_FILTER, useClass: RpcErrorFilter }],
})
export class ShopModule {}
