import assert from "node:assert/strict";
import { test } from "node:test";
import { struct, u32 } from "@pipit/codec";
import { type Method, service, unary } from "@pipit/core";
import { memoryReplyStore } from "./memory-reply-store.ts";
import { calledMethod, convertBytes, type ConvertibleReply } from "./store-extensions.ts";

test("a memory store that outlives a reload of the contract matches fields by name", async () => {
  const [Before, After] = [struct({ id: u32, count: u32 }), struct({ count: u32, id: u32 })];
  const store = memoryReplyStore();
  const plain = { caller: "", owner: "", method: "Shop/buy", key: "k", requestDigest: "", remainingMs: 1000 };
  function claim(reply: typeof Before, key = "k") {
    const method: Method = service("Shop", { buy: unary(u32, reply, { idempotency: "once" }) }).methods.buy;
    const request = { ...plain, key, [calledMethod]: () => method };
    return store.claim(request);
  }
  const [first, waiting] = [await claim(Before), await claim(After)];
  assert.ok(first.type === "claimed" && waiting.type === "running");
  const bytes = Before.encode({ id: 7, count: 1 });
  await first.commit({ type: "reply", bytes });
  const [later, unchanged] = [await claim(After), await claim(Before)];
  assert.ok(later.type === "replied" && unchanged.type === "replied");

  for (const reply of [await waiting.reply, later.reply] as ConvertibleReply[])
    assert.deepEqual(After.decode(reply[convertBytes]?.(bytes) ?? bytes), { id: 7, count: 1 });
  assert.deepEqual(unchanged.reply, { type: "reply", bytes });
  // A wrapper of the store may copy only the members that it knows.
  assert.deepEqual(await store.claim(plain), unchanged);
  const other = await store.claim({ ...plain, key: "other" });
  assert.ok(other.type === "claimed");
  await other.commit({ type: "reply", bytes });
  assert.deepEqual(await claim(After, "other"), unchanged);
});
