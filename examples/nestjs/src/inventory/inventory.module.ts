import { Module } from "@nestjs/common";
import { InventoryService } from "./inventory.service";
import { RpcServer } from "./rpc-server";

@Module({ providers: [InventoryService, RpcServer] })
export class InventoryModule {}
