import assert from "node:assert/strict";
import { test } from "node:test";
import { any, type Codec, enumeration, optional, string, struct, u32 } from "@pipit/codec";
import { type Method, service, unary } from "@pipit/core";
import type { StoredSchemas } from "./reply-store.ts";
import { decodeWritten, schemasToStore } from "./stored-schemas.ts";

const methodOf = (reply: unknown): Method =>
  service("test.Shop", { buy: unary(string, reply as Codec<unknown>, { idempotency: "once" }) }).methods.buy;

function replay(writer: { encode(value: never): Uint8Array }, reader: unknown, value: unknown): unknown {
  const schemas = JSON.parse(JSON.stringify(schemasToStore(methodOf(writer)))) as StoredSchemas;
  return decodeWritten(methodOf(reader), "response", writer.encode(value as never), schemas);
}

const Order = struct({ id: u32, n: u32 });
const order = { id: 7, n: 1 };

test("the stored form of a schema is fixed, and CBOR needs none", () => {
  assert.equal(
    JSON.stringify(schemasToStore(methodOf(Order))),
    '{"reply":["struct",0,[["id",0,"u32"],["n",0,"u32"]]]}',
  );
  assert.equal(schemasToStore(methodOf(any)), undefined);
});

test("a stored struct is read by name", () => {
  assert.deepEqual(replay(Order, struct({ n: u32, id: u32, note: optional(string) }), order), order);
  assert.deepEqual(replay(Order, struct({ n: u32 }), order), { n: 1 });
});

test("a possible rename fails, and so does a new required field", () => {
  assert.throws(() => replay(Order, struct({ id: u32, tax: optional(u32) }), order), /may be a rename/);
  assert.throws(() => replay(Order, struct({ id: u32, n: u32, tax: u32 }), order), /The call has run/);
});

test("an enumeration with more values fails only if this value would change", () => {
  assert.equal(replay(enumeration(["a", "b", "c"]), enumeration(["a", "b"]), "b"), "b");
  assert.throws(() => replay(enumeration(["c", "a", "b"]), enumeration(["a", "b"]), "a"), /The call has run/);
});

test("a renamed value does not become the fallback", () => {
  const State = (paid: string) => enumeration(["unknown", paid], { fallback: "unknown" });
  assert.throws(() => replay(State("paid"), State("settled"), "paid"), { code: "data_loss" });
});

test("a long schema is stored as its fingerprint, so that any change fails", () => {
  const names = Array.from({ length: 600 }, (_, i) => `name${i}`) as [string, ...string[]];
  assert.equal(replay(enumeration(names), enumeration(names), "name1"), "name1");
  assert.throws(() => replay(enumeration(names), enumeration(["new", ...names]), "name1"), /too long/);
});
