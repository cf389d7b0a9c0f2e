import { optional, service, string, struct, u32, unary } from "pipit";

/** The request. Both users have the same carts, whose names are also their own idempotency keys. */
export interface Cart {
  readonly cart: string;
  readonly address: string;
  quantity: number;
}

/** The reply, and the data of the declared error. No two runs of the handler make the same receipt. */
export interface Receipt {
  readonly user: string;
  readonly cart: string;
  readonly run: number;
  readonly cents: number;
}

const request = struct({ cart: string, address: string, quantity: u32 });
const receipt = struct({ run: u32, cents: u32, user: string, cart: string });

function shopWith(reply: typeof receipt) {
  return service("test.Shop", {
    buy: unary(request, reply, { idempotency: "once", errors: { soldOut: reply } }),
    rent: unary(request, reply, { idempotency: "once", errors: { soldOut: reply } }),
    /** Holds a concurrency slot for this many milliseconds. */
    browse: unary(u32, u32),
  });
}

/** The contract of the callers and gateways, and of the servers until a deployment. */
export const Shop = shopWith(receipt);

/** What a deployment can install. All these contracts are compatible. */
export const releases = {
  original: Shop,
  "reordered fields": shopWith(struct({ cents: u32, run: u32, cart: string, user: string })),
  "added field": shopWith(struct({ run: u32, cents: u32, user: string, cart: string, note: optional(string) })),
};

export type Release = keyof typeof releases;
