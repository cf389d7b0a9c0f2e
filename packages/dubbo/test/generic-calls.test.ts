// The maps and strings by which Java represents values in generic calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  bool,
  checked,
  f64,
  i32,
  i64,
  int,
  nullable,
  optional,
  record,
  string,
  struct,
  tuple,
} from "@pipit/codec";
import * as v from "valibot";
import { z } from "zod";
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

test("a validator gets fields by their own names, wherever the object is", () => {
  const sent = { ...page, deleted: true, uRL: "x" };
  const expected = { isDeleted: true, URL: "x" };
  const Page = z.strictObject({ isDeleted: z.boolean().default(false), URL: z.string().optional() });
  const ValibotPage = v.object({ isDeleted: v.optional(v.boolean(), false), URL: v.optional(v.string()) });
  for (const schema of [Page, ValibotPage, checked(any, Page), Page.or(z.string())]) {
    assert.deepEqual(reply(schema, sent), expected);
  }
  const Nested = z.object({ list: z.array(Page), set: z.set(Page), byId: z.map(z.int(), Page.nullable()) });
  const nest = (one: object) => ({ list: [one], set: new Set([one]), byId: new Map([[1, one]]) });
  assert.deepEqual(reply(Nested, nest(sent)), nest(expected));
});

test("a validator keeps a getter's name if it declares that name, or renames fields itself", () => {
  const sent = { ...page, deleted: true };
  const Page = z.object({ isDeleted: z.boolean().optional() });
  assert.deepEqual(reply(Page.extend({ deleted: z.boolean() }), sent), { deleted: true });
  const rename = (given: { deleted: boolean }) => ({ isDeleted: given.deleted });
  assert.deepEqual(reply(z.preprocess(rename, Page), sent), { isDeleted: true });
  assert.deepEqual(reply(Page.loose(), { deleted: true }), { deleted: true }, "a map is no object");
});

test("a gateway, which validates later, gets the fields by their own names too", () => {
  const declared = { request: undefined, response: z.object({ isDeleted: z.boolean() }), errors: {} };
  const types = new MethodTypes({ ...declared, response: undefined, declared }, true);
  assert.deepEqual(types.toReply(parsed({ ...page, deleted: true }), 100), { isDeleted: true });
});

test("an object without any getter fails the call, unless it is unused or known to be empty", () => {
  const Optional = z.object({ size: z.int().optional() });
  for (const type of [any, struct({ data: any }), z.object({ data: z.unknown() }), z.object({ data: Optional })]) {
    assert.throws(() => reply(type, { data: page }), /org.acme.Page arrived without fields.*overloads/);
  }
  for (const type of [struct({ id: i32 }), z.object({ id: z.int() })]) {
    assert.deepEqual(reply(type, { id: 7, data: page }), { id: 7 });
  }
  for (const type of [struct({}), z.object({}), Optional.or(z.object({}))]) assert.deepEqual(reply(type, page), {});
  assert.deepEqual(reply(any, { class: "java.lang.Object" }), {});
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
