import assert from "node:assert/strict";
import { test } from "node:test";
import { string } from "@pipit/codec";
import { bidi, clientStream, oneway, serverStream, unary } from "./contract.ts";

test("only unary methods may be once, since replies of streams are not stored", () => {
  const options = { idempotency: "once" } as const;
  for (const [kind, make] of Object.entries({
    server_stream: serverStream,
    client_stream: clientStream,
    bidi,
    oneway,
  })) {
    const message = `Option idempotency: "once" requires a unary method, got ${kind}`;
    assert.throws(() => (make as (given: object) => unknown)(options), { name: "TypeError", message });
  }
  assert.equal(unary(options).idempotency, "once");
});

test("errors that no peer would accept cannot be declared", () => {
  const declare = (count: number, length = 1): object =>
    unary(string, string, {
      errors: Object.fromEntries(Array.from({ length: count }, (_, at) => [String(at).padStart(length, "e"), string])),
    }).errors;
  assert.throws(() => declare(257), /^RangeError: .* at most 256 errors, got 257/);
  assert.throws(() => declare(1, 256), /^RangeError: .* at most 255 characters/);
  assert.equal(Object.keys(declare(256, 255)).length, 256);
});

test("options in the place of a reply get no advice about fields", () => {
  assert.throws(() => unary(string, { idempotency: "safe" } as never), /got object$/);
});

test("fields without struct() are rejected with the advice to wrap them", () => {
  const fields = { id: string } as never;
  const advice = "got object. Wrap fields in struct({ … }), or in z.object({ … }) if they are Zod schemas";
  for (const [what, declare] of [
    ["Request of a unary method", () => unary(fields, string)],
    ["Request of a oneway method", () => oneway(fields)],
    ["Reply of a unary method", () => unary(string, fields)],
    ['Declared error "gone"', () => unary(string, string, { errors: { gone: fields } })],
  ] as const) {
    const message = `${what}: expected a codec or a Standard Schema, ${advice}`;
    assert.throws(declare, { name: "TypeError", message });
  }
  assert.throws(() => unary(string, undefined as never), /Standard Schema, got undefined$/);
});
