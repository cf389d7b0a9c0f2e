import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessageSource, Method } from "@pipit/core";
import * as p from "pipit";
import * as z from "zod";
import { checkHelp } from "../../src/commands/check-help.ts";
import { judgeMethod } from "../../src/snapshot/compare-snapshots.ts";
import { isBreaking } from "../../src/snapshot/finding.ts";
import { findingsOf, snapshotOf } from "./findings-of.ts";

const request = (type: MessageSource): Method => p.unary(type, p.string);
const reply = (type: MessageSource): Method => p.unary(p.string, type);
const stored = (type: MessageSource): Method => p.unary(p.string, type, { idempotency: "once" });
const text = z.string();
const field = (a: z.ZodType) => z.object({ a });
const choices = (...names: string[]) => p.enumeration(["other", ...names], { fallback: "other" });
const caught = (...names: string[]) => z.enum(["other", ...names]).catch("other");
const tagged = (tag: string) => z.object({ tag: z.literal(tag) });
const cases = (...tags: string[]) =>
  z.discriminatedUnion("tag", [tagged("other"), ...tags.map(tagged)]).catch({ tag: "other" });
const either = (first: z.ZodType, second: z.ZodType = z.object({ b: text })) => z.union([first, second]);

/** The last sentence of each failure. */
const wayOut = /\. (?:Apply|Keep|Remove|Restore|Undo|Validate) [^.]+$/;

/** Declares a test of a change that has no break, and passes the check at least once it is accepted. */
function judges(
  verdict: "passes" | "fails",
  change: string,
  method: typeof request,
  old: MessageSource,
  now: MessageSource,
): void {
  test(`${change} ${verdict} the check`, () => {
    const failures = (accepted = {}) =>
      judgeMethod("S/m", snapshotOf(method(old)), { ...snapshotOf(method(now)), accepted }).filter(isBreaking);
    assert.deepEqual([...findingsOf(method(old), method(now)).filter(isBreaking), ...failures({ "S/m": 1 })], []);
    assert.equal(failures().length > 0, verdict === "fails");
    const names = failures().flatMap(({ unaccepted = [] }) => unaccepted);
    assert.deepEqual(failures(Object.fromEntries(names.map((name) => [name, 1]))), []);
    for (const failure of failures()) assert.match(failure.text, wayOut);
  });
}

judges("passes", "a new field with a transform", request, z.object({}), field(text.trim().optional()));
judges("passes", "a removed optional field", reply, field(text.refine(Boolean).optional()), z.object({}));
judges("passes", "a default for a required field", request, field(text), field(text.default("a")));
judges("passes", "a new value behind a fallback", reply, choices("a"), choices("a", "b"));
judges("passes", "a new value behind a catch", reply, caught("a"), caught("a", "b"));
judges("passes", "a new case behind a catch", reply, cases("a"), cases("a", "b"));
judges("passes", "a new catch", reply, z.enum(["other", "a"]), caught("a"));
judges("passes", "a request without its refinement", request, text.refine(Boolean), text);
judges(
  "passes",
  "a new field in a later case",
  request,
  either(field(text)),
  either(field(text), z.object({ b: text, c: text.optional() })),
);
judges("fails", "a renamed field", request, field(text), z.object({ b: text.optional() }));
judges("fails", "a default for an optional field", request, field(text.optional()), field(text.default("a")));
judges("fails", "a renamed value", reply, choices("a"), choices("b"));
judges("fails", "a renamed case", reply, cases("a"), cases("b"));
judges("fails", "a value that old clients still send", request, caught("a"), caught());
judges("fails", "a value that stored replies still have", stored, choices("a", "b"), choices("a"));
judges("fails", "a removed field with a catch", reply, field(z.int().catch(0)), z.object({}));
judges(
  "fails",
  "a new value that a whole object falls back for",
  reply,
  field(z.enum(["a", "b"])).catch({ a: "a" }),
  field(z.enum(["a", "b", "c"])).catch({ a: "a" }),
);
judges("fails", "a record that becomes an object", request, z.record(text, text), field(text.optional()));
judges("fails", "a case that takes a later one", request, either(field(text)), either(field(text.optional())));
judges("fails", "a reply without its refinement", reply, text.refine(Boolean), text);
judges("fails", "a new transform", request, text, text.trim());
judges("fails", "a new validator of a codec", request, p.string, p.checked(p.string, text.min(1)));
judges("fails", "a renumbered value", reply, p.openEnumeration({ a: 0, b: 1 }), p.openEnumeration({ a: 1, b: 0 }));
judges(
  "passes",
  "a reordered open enumeration",
  reply,
  p.openEnumeration({ a: 0, b: 1 }),
  p.openEnumeration({ b: 1, a: 0 }),
);
judges("fails", "a field that becomes a record's caught entry", request, field(caught("a")), z.record(text, caught()));
judges(
  "fails",
  "a case with which the server strips a later one",
  reply,
  either(z.object({ b: text }), field(text.optional())),
  either(field(text.optional())),
);
judges(
  "fails",
  "an alias for another old field",
  request,
  p.struct({ a: p.u8, b: p.u8 }),
  p.struct({ a: p.u8 }, { aliases: { a: ["b"] } }),
);

function failureLines(old: Method, now: Method): string[] {
  return judgeMethod("S/m", snapshotOf(old), snapshotOf(now))
    .filter(isBreaking)
    .map((each) => `${each.path}: ${each.text}`);
}

test("a risk names the field, what an old client gets, and a way out", () => {
  assert.deepEqual(failureLines(reply(field(caught("cancelled"))), reply(field(caught("canceled")))), [
    'S/m reply.a: lost "cancelled" and gained "canceled". If that is a rename, old clients get their fallback instead. Keep "cancelled" until no old client remains',
  ]);
});

test("a renamed error fails the check", () => {
  const throwing = (name: string): Method => p.unary(p.bool, p.bool, { errors: { [name]: p.bool } });
  assert.match(
    failureLines(throwing("gone"), throwing("missing")).join(),
    /^S\/m errors: lost gone and gained missing/,
  );
});

test("a method that is no longer safe fails the check", () => {
  const method = (idempotency: "safe" | "idempotent"): Method => p.unary(p.bool, p.bool, { idempotency });
  assert.match(failureLines(method("safe"), method("idempotent")).join(), /cannot be called with GET\. Keep/);
});

test("a catch in one place does not hide the same type's break in another", () => {
  function version(max: number): Method {
    const item = z.object({ n: z.int().max(max) }).meta({ id: `Item${max}` });
    return request(z.object({ first: field(item).catch({ a: 0 }), second: field(item) }));
  }
  assert.deepEqual(
    findingsOf(version(99), version(9))
      .filter(isBreaking)
      .map(({ path }) => path),
    ["S/m request.second.a.n"],
  );
});

test("a reply's removed field fails the check only if old clients would get its default", () => {
  const versions = [
    [field(text.default("a")), z.object({})],
    [p.struct({ a: p.optional(p.u8, { default: 0 }) }), p.struct({})],
  ] as const;
  for (const [old, now] of versions)
    assert.match(
      failureLines(reply(old), reply(now)).join(),
      /reply\.a: was removed, so old clients always get its default/,
    );
  assert.deepEqual(failureLines(reply(field(text.optional())), reply(z.object({}))), []);
  assert.deepEqual(failureLines(request(field(text.default("a"))), request(z.object({}))), []);
});

test("an optional field that moves to another object fails the check", () => {
  const [zip, code] = [text.optional(), p.optional(p.string)];
  const [empty, address] = [z.object({}), z.object({ zip }).meta({ id: "Address" })];
  const Address = p.struct({ zip: code });
  const moves = [
    [z.object({ zip, a: empty }), field(z.object({ zip }))],
    [z.object({ zip, a: address, b: empty }), z.object({ a: address, b: address })],
    [p.struct({ zip: code, a: p.array(p.struct({})) }), p.struct({ a: p.array(Address) })],
    [p.struct({ zip: code, a: Address, b: p.struct({}) }), p.struct({ a: Address, b: Address })],
  ] as const;
  for (const [old, now] of moves) {
    assert.match(failureLines(request(old), request(now)).join(), /lost zip, and request\.\S+ gained it.*ignores/);
    assert.match(failureLines(reply(old), reply(now)).join(), /lost zip, and reply\.\S+ gained it.*never get/);
  }
});

test("a field may be removed beside a namesake that stays, or beside another object's new field", () => {
  const zip = text.optional();
  const old = z.object({ zip, a: z.object({ zip }) });
  assert.deepEqual(failureLines(request(old), request(field(z.object({ zip, city: zip })))), []);
  const Address = p.struct({ zip: p.optional(p.string) });
  const renamed = p.struct({ b: Address }, { aliases: { b: ["a"] } });
  assert.deepEqual(failureLines(request(p.struct({ a: Address })), request(renamed)), []);
  const item = z.object({ zip });
  assert.deepEqual(failureLines(request(field(z.tuple([item, item]))), request(field(z.array(item)))), []);
  const withCoupon = z.object({ user: z.object({}), coupon: item.optional() });
  assert.deepEqual(failureLines(request(z.object({ user: item })), request(withCoupon)), []);
});

test("the harmful edits that are known to pass the check are among the limits in its help", () => {
  const address = field(text.refine(Boolean)).meta({ id: "Address" });
  const zipped = z.object({ zip: text.optional() });
  const union = (a: z.ZodType, b: z.ZodType) => either(tagged("a").extend({ v: a }), tagged("b").extend({ v: b }));
  const edits = [
    [/out of a removed one/, request, z.object({ a: zipped.optional(), b: z.object({}) }), z.object({ b: zipped })],
    [/numeric enums other than z.enum/, request, field(z.literal([0, 1])), field(z.literal([0, 1, 2]))],
    [/between a union's cases/, request, union(text.trim(), text), union(text, text.trim())],
    [/schema with an id/, request, z.object({ a: address, b: field(text) }), z.object({ a: address, b: address })],
    [/schema with an id/, request, z.object({ b: field(text) }), z.object({ a: address.optional(), b: address })],
  ] as const;
  for (const [limit, method, old, now] of edits) {
    assert.deepEqual(failureLines(method(old), method(now)), []);
    assert.match(checkHelp, limit);
  }
});

/** A union of lists, which reaches `leaf` through two references. */
const lists = (leaf: z.ZodType) =>
  either(z.array(text), z.array(field(leaf.meta({ id: "Leaf" })).meta({ id: "Item" })));

const withLists = field(lists(text));
judges("passes", "a new field beside a union with ids", request, withLists, withLists.extend({ b: text.optional() }));

test("a change behind two references is found, although the union itself looks the same", () => {
  assert.match(failureLines(request(field(lists(text))), request(field(lists(text.max(1))))).join(), /request\.a\[\]/);
});
