import type { INestApplication, INestApplicationContext } from "@nestjs/common";
import { Test } from "@nestjs/testing";
import { InventoryModule } from "./inventory/inventory.module";
import { RpcServer } from "./inventory/rpc-server";
import { INVENTORY, type InventoryClient } from "./shop/inventory-client";
import { ShopModule } from "./shop/shop.module";

jest.setTimeout(60_000);

let inventory: INestApplicationContext;
let shop: INestApplication;

beforeEach(async () => {
  process.env.INVENTORY_PORT = "0";
  inventory = await (await Test.createTestingModule({ imports: [InventoryModule] }).compile()).init();
  process.env.INVENTORY_PORT = String(inventory.get(RpcServer).port);
  shop = (await Test.createTestingModule({ imports: [ShopModule] }).compile()).createNestApplication();
  await shop.listen(0, "127.0.0.1");
});

afterEach(async () => {
  await shop.close();
  await inventory.close();
});

async function request(method: string, path: string): Promise<{ status: number; body: unknown }> {
  const response = await fetch(`${await shop.getUrl()}${path}`, { method });
  return { status: response.status, body: await response.json() };
}

it("calls a provider through the injected client", async () => {
  expect(await request("POST", "/products/tea/orders")).toEqual({ status: 201, body: { sku: "tea", available: 2 } });
});

it("converts the HttpException of a provider to an RpcError", async () => {
  const reserved = shop.get<InventoryClient>(INVENTORY).reserve({ sku: "tea", quantity: 4 });
  await expect(reserved).rejects.toMatchObject({ code: "aborted", message: expect.stringContaining("Only 3 left") });
});

it("converts an RpcError to an HTTP response", async () => {
  expect(await request("GET", "/products/gin")).toEqual({
    status: 404,
    body: { statusCode: 404, message: "not_found" },
  });
});

it("answers 503 while the inventory service is down", async () => {
  await inventory.close();
  expect((await request("GET", "/products/tea")).status).toBe(503);
});
