import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallOptions, RpcError, service, unary } from "@pipit/core";
import { takeKeyOffer } from "@pipit/core/internal";
import { createQueries } from "./create-queries.ts";

const Shop = service("test.Shop", { buy: unary<string, string>({ idempotency: "once" }) });
const lost = new RpcError("unavailable", "lost", { handled: "maybe" });
const unsent = new RpcError("unavailable", "offline", { handled: "no" });
const answered = new RpcError("unavailable", "busy", { handled: "yes", serverMessage: "busy" });

/** Runs one mutation, whose attempts fail with `errors`. Returns for each attempt the first one that had its key. */
async function keysAfter(...errors: Error[]): Promise<number[]> {
  const keys: unknown[] = [];
  const buy = async (_item: string, options?: CallOptions): Promise<string> => {
    throw errors[keys.push(takeKeyOffer(options)?.key) - 1] ?? lost;
  };
  const context = { client: {} };
  for (let i = 0; i <= errors.length; i++) {
    const { mutationFn } = createQueries(Shop, { buy }).buy.mutationOptions();
    await assert.rejects(Reflect.apply(mutationFn, undefined, ["tea", context]) as Promise<string>);
  }
  return keys.map((key) => keys.indexOf(key));
}

test("a retry keeps its key until the server has answered", async () => {
  assert.deepEqual(await keysAfter(lost, unsent, lost), [0, 0, 0, 0]);
  assert.deepEqual(await keysAfter(lost, answered, unsent), [0, 0, 2, 3]);
  assert.deepEqual(await keysAfter(new Error("A wrapper's own")), [0, 1]);
  const late = new RpcError("deadline_exceeded", "late", { handled: "yes", serverMessage: "late" });
  assert.deepEqual(await keysAfter(late, late), [0, 0, 2]);
});

test("a key can come from the request, and must be a string", async () => {
  const { buy } = createQueries(Shop, {
    buy: async (_: string, options?: CallOptions) => `${options?.idempotencyKey}`,
  });
  assert.equal(await buy.mutationOptions({ idempotencyKey: (item) => item.toUpperCase() }).mutationFn("tea"), "TEA");
  // @ts-expect-error The function must return a string.
  await assert.rejects(buy.mutationOptions({ idempotencyKey: () => undefined }).mutationFn("tea"), TypeError);
});
