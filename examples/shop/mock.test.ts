// mock.test.ts
import assert from "node:assert/strict";
import { test } from "node:test";
import { testClient } from "pipit/testing";
import { Shop } from "./contract.ts";

test("a mock answers only its own methods", async () => {
  const order = { id: 1, item: "tea", cents: 450, delivery: null };
  await using shop = await testClient(Shop, { buy: () => order });
  assert.deepEqual(await shop.buy({ item: "tea" }), order);
  await assert.rejects(shop.orders({}), { code: "unimplemented" });
});
