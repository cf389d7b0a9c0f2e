// The maps and strings by which Java represents values in generic calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import { any, bool, f64, i32, i64, int, nullable, optional, record, string, struct, tuple } from "@pipit/codec";
import { MethodTypes } from "../src/calls/method-types.ts";
import { hessian } from "../src/hessian/hessian.ts";
import { HessianReader } from "../src/hessian/hessian-reader.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

const page = { class: "org.acme.Page" };

function parsed(value: unknown): unknown {
  const bytes = hessian(any).encode(value);
  return new HessianReader(bytes, 0, bytes.length).read();
}

function reply(response: unknown, sent: unknown, isGeneric = true): unknown {
  return new MethodTypes({ request: undefined, response, errors: {} }, isGeneric).toReply(parsed(sent), 100);
}

function request(type: unknown, sent: readonly unknown[], isGeneric = true): unknown {
  const types = new MethodTypes({ request: type, response: undefined, errors: {} });
  return types.toRequest(sent.map(parsed), 100, isGeneric);
}

test("fields are found by the names of their getters, in generic calls only", () => {
  const Page = struct({ isDeleted: optional(bool), URL: optional(string), user_id: optional(i32) });
  const sent = { ...page, deleted: true, uRL: "x", userId: 7 };
  const expected = { isDeleted: true, URL: "x", user_id: 7 };
  assert.deepEqual(reply(Page, sent), expected);
  assert.deepEqual(request(Page, [sent]), expected);
  assert.deepEqual(reply(Page, sent, false), {});
  assert.deepEqual(reply(struct({ deleted: bool }), sent), { deleted: true });
});

test("a field never takes the value of another", () => {
  assert.deepEqual(reply(struct({ URL: optional(string), url: string }), { url: "a" }), { url: "a" });
  assert.deepEqual(reply(struct({ URL: string }), { url: "a", uRL: "b" }), { URL: "b" });
  assert.deepEqual(reply(struct({ isOpen: optional(bool) }), { open: "9:00" }), {});
});

test("a field without a getter fails the call, or warns if it may be absent", async () => {
  const missing = /org.acme.Page arrived without "size".*overloads/;
  assert.throws(() => reply(struct({ size: i32 }), { ...page, other: 1 }), missing);
  assert.throws(() => reply(struct({ size: optional(i32) }), page), missing, "a record");
  await using warnings = await captureWarnings();
  assert.deepEqual(reply(struct({ size: nullable(i32) }), { ...page, other: 1 }), { size: null });
  assert.match(String(await warnings.messages()), missing);
});

test("an object without a schema does not show its class, but returns to Java with it", () => {
  const value = reply(any, { ...page, size: 1 });
  assert.deepEqual(value, { size: 1 });
  assert.deepEqual(hessian(any).decode(hessian(any).encode(value)), { ...page, size: 1 });
  assert.deepEqual(reply(any, { class: "economy" }), { class: "economy" });
  assert.deepEqual(reply(record(string), page), page);
});

test("a generic request may have numbers and booleans as strings", () => {
  const sent = ["9007199254740993", "-7", "1.5e3", "false", "8"];
  assert.deepEqual(request(tuple([i64, int, f64, bool, string]), sent), [9007199254740993n, -7, 1500, false, "8"]);
  for (const text of ["", "1.5", "0x10", "9007199254740993"])
    assert.throws(() => request(int, [text]), { code: "invalid_argument" });
  assert.throws(() => request(int, ["7"], false), { code: "invalid_argument" });
});
