import assert from "node:assert/strict";
import type { Format } from "../fixtures.ts";
import type { Releases, RunningProgram } from "../releases.ts";
import type { Release } from "../sources.ts";

/** Each form of a user, an anonymous caller, and a caller of a gateway without `identify`. */
export const callers = [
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

export async function placeForEachCaller(gateways: RunningProgram): Promise<Order[]> {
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
export async function ordersOf(releases: Releases, release: Release): Promise<Order[]> {
  const backend = await releases.start(release, "gateway");
  const gateways = await releases.start(release, "gateway", String(backend.last));
  const orders = await placeForEachCaller(gateways);
  await Promise.all([gateways.kill(), backend.kill()]);
  return orders;
}

export const gatewayKeys: Format<{ readonly orders: readonly Order[] }> = {
  name: "gateway-keys",
  since: "1.6",
  write: async (releases, release) => ({ orders: await ordersOf(releases, release) }),
};
