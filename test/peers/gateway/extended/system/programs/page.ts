// A user's page. It orders one cart after another, and reads the feed of its orders.
// The query has the user, and what a real page would have saved: the next cart, and the last order of the feed.
import { isRpcError, resumeStream } from "pipit";
import { createFetchClient } from "pipit/http/client";
import { type Order, type PageState, Shop } from "./contract.ts";

declare const location: { readonly search: string };

const pauseMs = 100;
const query = new URLSearchParams(location.search);
const user = query.get("user");
const state: PageState = { replies: [], feed: [], failures: [], feedRestarts: 0, lastCart: Infinity };
Object.assign(globalThis, { state });

const shop = createFetchClient(Shop, {
  url: "/rpc",
  // The backends trust `x-user`, so it must not pass the gateway.
  headers: { authorization: `Bearer token-of-${user}`, "x-user": user === "ada" ? "bob" : "ada" },
});

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, pauseMs));
}

/** Both users send the same request with the same key, so a reply of the wrong user would raise no error. */
async function buy(cart: number): Promise<Order> {
  for (;;) {
    try {
      return await shop.buy({ item: `item ${cart}` }, { idempotencyKey: `cart-${cart}` });
    } catch (error) {
      if (!isRpcError(error) || (error.code !== "unavailable" && error.code !== "deadline_exceeded")) throw error;
      await pause();
    }
  }
}

async function buyAll(): Promise<void> {
  for (let cart = Number(query.get("cart")); cart <= state.lastCart; cart++) {
    state.replies.push(await buy(cart));
    await pause();
  }
}

async function readFeed(): Promise<void> {
  const orders = resumeStream(shop.watch, (last) => ({ after: last?.id ?? Number(query.get("after")) }), {
    backoff: { baseMs: pauseMs, maxMs: 1000 },
    onRestart: () => state.feedRestarts++,
  });
  for await (const order of orders) state.feed.push(order);
  throw new Error("The feed has ended");
}

for (const task of [buyAll, readFeed]) task().catch((error: unknown) => state.failures.push(String(error)));
