import type { Server } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import {
  HttpException,
  type INestApplication,
  type INestApplicationContext,
  Injectable,
  Module,
  type ModuleMetadata,
  Scope,
} from "@nestjs/common";
import { APP_GUARD } from "@nestjs/core";
import { Test } from "@nestjs/testing";
import { InventoryModule } from "./inventory/inventory.module";
import { InventoryService } from "./inventory/inventory.service";
import { ProductRepository } from "./inventory/product.repository";
import { RpcServer, RpcServerModule } from "./inventory/rpc-server";
import { ProductsController } from "./shop/products.controller";
import { ShopModule } from "./shop/shop.module";

jest.setTimeout(60_000);

const tea = { sku: "tea", available: 3, cents: 450 };
const started: INestApplicationContext[] = [];

beforeEach(() => {
  process.env.INVENTORY_PORT = "0";
});

afterEach(async () => {
  for (const app of started.splice(0).toReversed()) await app.close();
  jest.restoreAllMocks();
});

describe.each([
  ["the monolith", () => listen({ imports: [InventoryModule], controllers: [ProductsController] })],
  ["the split application", async () => startShop(await startInventory(), await startInventory())],
])("%s", (_, start) => {
  it.each([
    ["tea", 200, tea],
    ["tea/quote?quantity=2", 200, { totalCents: 900 }],
    ["tea/quote?quantity=-1", 400, { statusCode: 400, error: "Bad Request", message: "Invalid quantity" }],
    ["gin", 404, { statusCode: 404, error: "Not Found", message: "Unknown product gin" }],
    ["tea/quote?quantity=4", 422, { reason: "out_of_stock", available: 3 }],
  ])("answers %s with %i and its body", async (path, status, body) => {
    expect(await get(await start(), path)).toEqual({ status, body });
  });

  it("passes on a provider's own 503 without a retry", async () => {
    const find = spyOnFind().mockRejectedValue(new HttpException("Stocktaking", 503));
    expect(await get(await start(), "tea")).toEqual({ status: 503, body: { statusCode: 503, message: "Stocktaking" } });
    expect(find).toHaveBeenCalledTimes(1);
  });

  it("hides an unexpected error", async () => {
    jest.spyOn(process.stderr, "write").mockReturnValue(true);
    spyOnFind().mockRejectedValue(new Error("Wrong database password"));
    const body = { statusCode: 500, message: "Internal server error" };
    expect(await get(await start(), "tea")).toEqual({ status: 500, body });
  });
});

it("uses both instances, survives the loss of one, and answers 503 without any", async () => {
  const [first, second] = [await startInventory(), await startInventory()];
  const shop = await startShop(first, second);
  while ([first, second].some((instance) => statsOf(instance).calls.started === 0)) {
    expect((await get(shop, "tea")).status).toBe(200);
  }
  await first.close();
  for (let i = 0; i < 10; i++) expect((await get(shop, "tea")).status).toBe(200);
  await second.close();
  expect(await get(shop, "tea")).toEqual({ status: 503, body: { statusCode: 503, message: "Service Unavailable" } });
});

it("finishes a running call while its instance shuts down, before the database closes", async () => {
  const inventory = await startInventory();
  const shop = await startShop(inventory);
  let closed: Promise<void> | undefined;
  const closeDatabase = jest.fn();
  Object.assign(inventory.get(ProductRepository), { onApplicationShutdown: closeDatabase });
  spyOnFind().mockImplementationOnce(async () => {
    closed = inventory.close();
    while (statsOf(inventory).state === "open") await sleep(5);
    await sleep(50); // a slow query
    expect(closeDatabase).not.toHaveBeenCalled();
    return tea;
  });
  expect(await get(shop, "tea")).toEqual({ status: 200, body: tea });
  await closed;
  expect(closeDatabase).toHaveBeenCalled();
});

it("finishes a request that calls its own process during the shutdown", async () => {
  // The client needs the address before the server listens, so the application takes over the port of an instance.
  const previous = await startInventory();
  process.env.INVENTORY_PORT = String(previous.get(RpcServer).port);
  process.env.INVENTORY = addressOf(previous);
  await previous.close();
  let closed: Promise<void> | undefined;
  const slowGuard = {
    async canActivate(): Promise<boolean> {
      closed = app.close();
      while (app.getHttpServer().listening) await sleep(5);
      return true;
    },
  };
  const app = await listen({
    imports: [ShopModule, RpcServerModule],
    providers: [{ provide: APP_GUARD, useValue: slowGuard }],
  });
  expect(await get(app, "tea")).toEqual({ status: 200, body: tea });
  await closed;
});

it("refuses to start if a handler has a request-scoped dependency", async () => {
  @Injectable({ scope: Scope.REQUEST })
  class Tenant {}
  @Module({
    providers: [
      InventoryService,
      Tenant,
      { provide: ProductRepository, inject: [Tenant], useFactory: () => new ProductRepository() },
    ],
    exports: [InventoryService],
  })
  class TenantInventoryModule {}
  const app = await Test.createTestingModule({ imports: [RpcServerModule] })
    .overrideModule(InventoryModule)
    .useModule(TenantInventoryModule)
    .compile();
  await expect(app.init()).rejects.toThrow("RpcServer depends on a request-scoped provider");
});

async function startInventory(): Promise<INestApplicationContext> {
  const app = await Test.createTestingModule({ imports: [RpcServerModule] }).compile();
  started.push(app);
  return app.init();
}

function startShop(...instances: INestApplicationContext[]): Promise<INestApplication> {
  process.env.INVENTORY = instances.map(addressOf).join(",");
  return listen({ imports: [ShopModule] });
}

async function listen(metadata: ModuleMetadata): Promise<INestApplication<Server>> {
  const module = await Test.createTestingModule(metadata).compile();
  const app = module.createNestApplication<INestApplication<Server>>({ logger: false });
  started.push(app);
  await app.listen(0, "127.0.0.1");
  return app;
}

async function get(app: INestApplication, path: string): Promise<{ status: number; body: unknown }> {
  // A kept-alive connection would delay the shutdown.
  const response = await fetch(`${await app.getUrl()}/products/${path}`, { headers: { connection: "close" } });
  return { status: response.status, body: await response.json() };
}

function addressOf(instance: INestApplicationContext): string {
  return `127.0.0.1:${instance.get(RpcServer).port}`;
}

function statsOf(instance: INestApplicationContext) {
  return instance.get(RpcServer).server.stats();
}

function spyOnFind() {
  return jest.spyOn(ProductRepository.prototype, "find");
}
