import { Module } from "@nestjs/common";
import { InventoryService } from "./inventory.service";
import { ProductRepository } from "./product.repository";

@Module({ providers: [InventoryService, ProductRepository], exports: [InventoryService] })
export class InventoryModule {}
