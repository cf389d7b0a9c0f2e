import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { any, string, struct, u32 } from "@pipit/codec";
import { type Interceptor, RpcError, service, unary } from "@pipit/core";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { memoryReplyStore } from "./memory-reply-store.ts";
import type { ReplyStore, StoredReply } from "./reply-store.ts";

const Order = () => struct({ id: u32, count: u32 });
const Reordered = struct({ count: u32, id: u32 });
const order = { id: 7, count: 1 };
const soldOut = new RpcError("failed_precondition", "Sold out", { error: "soldOut", data: order });

/** A handwritten store for one call. It keeps only plain data, as a database would. */
function ownStore(stored?: StoredReply): ReplyStore {
  return {
    claim: () =>
      stored === undefined
        ? { type: "claimed", commit: (reply) => void (stored = structuredClone(reply)) }
        : { type: "replied", reply: stored },
  };
}

/** Calls a server whose reply and declared error have the type `codec`. Its handler returns or throws `result`. */
async function buy(replyStore: ReplyStore, codec: unknown, result?: unknown, interceptor?: Interceptor) {
  const type = codec as typeof any;
  const Shop = service("test.Shop", { buy: unary(string, type, { idempotency: "once", errors: { soldOut: type } }) });
  await using server = createServer({ replyStore, overloadProtection: false, onError() {} }).handle(Shop, {
    buy() {
      if (result instanceof RpcError) throw result;
      return result ?? assert.fail("The handler ran again");
    },
  });
  if (interceptor !== undefined) server.use(interceptor);
  const transport = new ListeningTransport();
  await server.listen({ transport });
  const call = transport.call(Shop.methods.buy, "tea", {
    idempotencyKey: "k".repeat(20),
    requestBytes: string.encode("tea"),
  });
  await turn();
  return call.error === undefined ? call.replied : (call.error.data ?? call.error.code);
}

for (const [kind, result] of Object.entries({ reply: order, "declared error": soldOut })) {
  test(`a handwritten store replays a ${kind} only with the codec that wrote it`, async () => {
    const store = ownStore();
    await buy(store, Order(), result);
    assert.equal(await buy(store, Reordered), "data_loss");
    assert.equal(await buy(store, Reordered, undefined, (request, next) => next(request)), "data_loss");
    assert.equal(await buy(store, any), "data_loss");
    assert.deepEqual(await buy(store, Order()), order);
  });

  test(`a store that has the schema still converts a ${kind}`, async () => {
    const store = memoryReplyStore();
    await buy(store, Order(), result);
    assert.deepEqual(await buy(store, Reordered), order);
  });
}

test("a reply that was stored without a fingerprint is replayed", async () => {
  assert.deepEqual(await buy(ownStore({ type: "reply", bytes: Order().encode(order) }), Order()), order);
});
