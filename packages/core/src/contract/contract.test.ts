import assert from "node:assert/strict";
import { test } from "node:test";
import { string } from "@pipit/codec";
import { bidi, clientStream, oneway, serverStream, service, unary } from "./contract.ts";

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

test("maxRequestBytes must be a positive integer", () => {
  for (const maxRequestBytes of [0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, "1000" as never, null as never]) {
    assert.throws(() => unary(string, string, { maxRequestBytes }), /^RangeError: Option maxRequestBytes: expected an/);
  }
  assert.equal(oneway({ maxRequestBytes: 20e6 }).maxRequestBytes, 20e6);
});

test("meta must be an object", () => {
  for (const meta of ["admin", false, null] as never[]) {
    assert.throws(() => unary(string, string, { meta }), /^TypeError: Option meta: expected/);
  }
});

test("if one method of a service has meta, all must, in any order", () => {
  const meta = { role: "admin" };
  const [erase, move] = [unary(string, string, { meta }), unary(string, string)];
  for (const methods of [
    { erase, move },
    { move, erase },
  ]) {
    assert.throws(() => service("test.Files", methods), /^TypeError: Method "move" of service "test.Files".* meta/);
  }
  const { methods } = service("test.Files", { erase, move: { ...move, meta: {} } });
  assert.deepEqual([methods.erase.meta, methods.move.meta], [meta, {}]);
});
