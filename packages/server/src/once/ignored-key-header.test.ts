import assert from "node:assert/strict";
import { test } from "node:test";
import { Metadata, service, unary } from "@pipit/core";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { memoryReplyStore } from "./memory-reply-store.ts";

const once = { idempotency: "once" } as const;
const Payments = service("header.Payments", {
  charge: unary<string, number>(once),
  refund: unary<string, number>(once),
  keyed: unary<string, number>(once),
  quote: unary<string, number>(),
});

test("Idempotency-Key is no idempotency key, and a once method warns once of a call that has no other", async (t) => {
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  let runs = 0;
  const run = (): number => ++runs;
  const server = createServer({
    replyStore: memoryReplyStore(),
    overloadProtection: false,
    strict: { except: ["once-key"] },
  });
  const transport = new ListeningTransport();
  await server.handle(Payments, { charge: run, refund: run, keyed: run, quote: run }).listen({ transport });
  t.after(() => server.close());
  const call = (name: keyof typeof Payments.methods, idempotencyKey?: string): unknown => {
    const metadata = new Metadata({ "idempotency-key": "invoice-1" });
    return transport.call(Payments.methods[name], "", { metadata, idempotencyKey }).replied;
  };

  const replies = [call("charge"), call("charge"), call("refund"), call("keyed", "k"), call("quote")];
  assert.deepEqual(replies, [1, 2, 3, 4, 5]);
  const warned = emitWarning.mock.calls.map(
    ({ arguments: [text] }) => /\/(\w+) .*Idempotency-Key.*pipit-key/.exec(String(text))?.[1],
  );
  assert.deepEqual(warned, ["charge", "refund"]);
});
