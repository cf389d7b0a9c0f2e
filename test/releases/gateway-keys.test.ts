import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fixturesOf } from "./fixtures.ts";
import { callers, gatewayKeys, ordersOf, placeForEachCaller } from "./formats/gateway-keys.ts";
import { Releases } from "./releases.ts";
import { pairs, peer } from "./sources.ts";

/* Backends store the idempotency keys that `forward` sends. After an upgrade, a retry must get the same key. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

for (const { title, data } of fixturesOf(gatewayKeys)) {
  test(`today's forward sends the keys that ${title} sent`, async () => {
    assert.equal(new Set(data.orders.map(({ key }) => key)).size, callers.length);
    assert.deepEqual(await ordersOf(releases, "today"), data.orders);
  });
}

for (const [first, second] of pairs) {
  for (const backend of [first, second]) {
    test(`a once call through gateways of ${first} and ${second} runs once per user, on a backend of ${backend}`, async () => {
      const port = String((await releases.start(backend, "gateway")).last);
      const orders = await placeForEachCaller(await releases.start(first, "gateway", port));
      const retries = await placeForEachCaller(await releases.start(second, "gateway", port));
      assert.deepEqual(
        orders.map(({ run }) => run),
        [1, 2, 3, 4, 5, 6],
      );
      assert.deepEqual(retries, orders);
    });
  }
}
