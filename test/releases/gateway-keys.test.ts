import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, type Release, releasesSince } from "./sources.ts";

/* Backends store the idempotency keys that `forward` sends. After an upgrade, a retry must get the same key. */

const earlier = releasesSince("1.6");
const releases = new Releases(earlier);
after(() => releases[Symbol.asyncDispose]());

/** Each form of a user, an anonymous caller, and a caller of a gateway without `identify`. */
const callers = [
  ["identifying", "ada"],
  ["identifying", "bob"],
  ["identifying", { id: 'Zoë "李"' }],
  ["identifying", { id: 7 }],
  ["identifying", null],
  ["plain", null],
] as const;
const sharedKey = "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60";

interface Order {
  /** How often the backend's handler had run. */
  readonly run: number;
  /** The key that the backend received. */
  readonly key: string;
}

async function placeForEachCaller(gateways: RunningProgram): Promise<Order[]> {
  const ports = gateways.last as Readonly<Record<"identifying" | "plain", number>>;
  const orders: Order[] = [];
  for (const [gateway, user] of callers) {
    const response = await fetch(`http://127.0.0.1:${ports[gateway]}/gateway.Orders/place`, {
      method: "POST",
      headers: {
        "content-type": "application/json",
        "pipit-key": sharedKey,
        "x-user": encodeURIComponent(JSON.stringify(user)),
      },
      body: '"book"',
    });
    const body = await response.text();
    assert.equal(response.status, 200, body);
    orders.push(JSON.parse(body) as Order);
  }
  return orders;
}

/** The orders that a backend of a release gets through that release's gateways. */
async function ordersOf(release: Release): Promise<Order[]> {
  const backend = await releases.start(release, "gateway");
  const gateways = await releases.start(release, "gateway", String(backend.last));
  const orders = await placeForEachCaller(gateways);
  await Promise.all([gateways.kill(), backend.kill()]);
  return orders;
}

for (const release of earlier) {
  test(`today's forward sends the keys that ${release} sent`, async () => {
    const orders = await ordersOf(release);
    assert.equal(new Set(orders.map(({ key }) => key)).size, callers.length);
    assert.deepEqual(await ordersOf("today"), orders);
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
