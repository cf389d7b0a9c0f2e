import assert from "node:assert/strict";
import { test } from "node:test";
import { type Context, service, unary } from "@pipit/core";
import { ListeningTransport, type ScriptedCall } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { memoryReplyStore } from "./memory-reply-store.ts";
import type { ServerOptions } from "../options.ts";
import { stepKey } from "./step-key.ts";

const Orders = service("shop.Orders", {
  place: unary<string, string>({ idempotency: "once" }),
  cancel: unary<string, string>({ idempotency: "once" }),
  find: unary<string, string>(),
});

interface Call extends Partial<Omit<ScriptedCall, "method">> {
  readonly method?: keyof typeof Orders.methods;
  readonly step?: string;
  readonly identify?: ServerOptions["identify"];
}

/** Makes one call to a new server. Returns the handler's step key, or the error that `onError` or the caller got. */
async function keyOf({ method = "place", step = "charge", identify, ...incoming }: Call): Promise<unknown> {
  let logged: unknown;
  const handler = (name: string, context: Pick<Context, "idempotencyKey">): string => stepKey(context, name);
  const server = createServer({
    replyStore: memoryReplyStore(),
    overloadProtection: false,
    identify,
    onError: (error) => (logged = error),
  });
  const transport = new ListeningTransport();
  await server.handle(Orders, { place: handler, cancel: handler, find: handler }).listen({ transport });
  const call = transport.call(Orders.methods[method], step, { idempotencyKey: "cart-7", ...incoming });
  await server.close();
  return call.replied ?? logged ?? call.error;
}

// Other services store these keys, so they must never change. Each is the SHA-256 of the text above it, by sha256sum.
test("step keys match their test vectors", async () => {
  const vectors: readonly (readonly [Call, string])[] = [
    // ["","shop.Orders/place","cart-7","charge"]
    [{}, "403505415a0c45cc34b56549aa11e97ae3081619d1d078ebb06f00b9c7ff6dc2"],
    // ["billing","shop.Orders/place","cart-7","charge"]
    [{ identity: "billing" }, "b6fb59b7d33a8b88a584aa9d4ed21b48c3a9b0ed00a6980b808f9b7973aefaf2"],
    // ["{\"user\":\"ada\"}","shop.Orders/place","cart-7","charge"]
    [{ identify: () => "ada" }, "f968bb299853f0b75bd1b32ca6f65fe7b3c41b69dc00fb1b13a2d9746cfb1f36"],
    // ["","shop.Orders/place","thé \"7\"","🍵"]
    [{ idempotencyKey: 'thé "7"', step: "🍵" }, "aef44f84c305d0a40661ca56a7a373d9c2447f5be085c9a8a37543dc5ab98113"],
  ];
  for (const [call, key] of vectors) assert.equal(await keyOf(call), key);
});

test("a step key differs for each user, method, key and step, but not for a retry through another connection", async () => {
  const ada = { identify: () => "ada" };
  const others: readonly Call[] = [
    { identify: () => "bob" },
    { method: "cancel" },
    { idempotencyKey: "cart-8" },
    { step: "ship" },
    { idempotencyKey: "cart-7c", step: "harge" },
  ];
  const keys = await Promise.all([{}, ...others].map((other) => keyOf({ ...ada, ...other })));
  assert.equal(new Set(keys.filter((key) => typeof key === "string")).size, others.length + 1);
  assert.equal(await keyOf({ ...ada, attempt: 2, identity: "another gateway" }), keys[0]);
});

test("a caller that sent no key is refused, since its retry would repeat the step", async () => {
  const error = (await keyOf({ idempotencyKey: undefined })) as Error & { readonly code: string };
  assert.equal(error.code, "invalid_argument");
  assert.match(error.message, /pipit-key/);
});

test("stepKey needs the context of a once call, and the name of a step", async () => {
  assert.match(String(await keyOf({ method: "find" })), /^TypeError: .*"once"/);
  assert.throws(() => stepKey({ idempotencyKey: "cart-7" }, "charge"), /not a copy/);
  assert.throws(() => stepKey(undefined as never, "charge"), /needs the context/);
  assert.match(String(await keyOf({ step: {} as string })), /^TypeError: stepKey needs the name of a step/);
});
