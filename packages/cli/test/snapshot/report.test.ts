import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessageSource, Method } from "@pipit/core";
import * as p from "pipit";
import * as z from "zod";
import { describeMethods } from "../../src/snapshot/describe-methods.ts";
import { entryLines, verdict } from "../../src/snapshot/report.ts";
import { outdatedStoredReply } from "../../src/snapshot/risks.ts";
import type { Snapshot } from "../../src/snapshot/snapshot.ts";
import { summarize } from "../../src/snapshot/summary.ts";

type Methods = Record<string, Method>;

function snapshotOf(methods: Methods, accepted = {}): Snapshot {
  return { pipitSnapshot: 1, accepted, methods: describeMethods([p.service("Shop", methods)]) };
}

function report(before: Methods, after: Methods, accepted = {}): string[] {
  const [old, now] = [snapshotOf(before), snapshotOf(after, accepted)];
  const summary = summarize(old, now);
  return [
    ...entryLines(summary.entries, now),
    verdict(summary, { old, now, against: "HEAD", exportCommand: "export" }),
  ];
}

const text = z.string().trim().max(100);
const status = (...more: string[]) => z.enum(["open", "unknown", ...more]).catch("unknown");
const request = (type: MessageSource): Methods => ({ buy: p.unary(type, p.bool) });
const reply = (type: MessageSource): Methods => ({ buy: p.unary(p.bool, type) });
const field = (a: z.ZodType) => z.object({ a });
const compatible = "Compatible with the clients of HEAD.";
const serversFirst = `${compatible} Deploy servers first.`;

/** Four methods that share an order. */
function shop(orderFields: z.ZodRawShape = {}, buyFields: z.ZodRawShape = {}): Methods {
  const Order = z.object({ item: text, status: status(), ...orderFields });
  return {
    buy: p.unary(z.object({ item: text, ...buyFields }), Order, { idempotency: "once" }),
    cancel: p.unary(z.int(), Order),
    get: p.unary(z.int(), Order),
    list: p.unary(z.int(), z.array(Order)),
  };
}

test("an unchanged contract gets only its verdict", () => {
  assert.deepEqual(report(shop(), shop()), [`No changes found. ${compatible}`]);
});

test("the rules of a field that old clients cannot send get no warning", () => {
  const coupons = [
    text.optional(),
    text.default("none"),
    field(text.refine(Boolean)).optional(),
    z.set(text).optional(),
  ];
  for (const coupon of coupons) {
    assert.deepEqual(report(shop(), shop({}, { coupon })), ["added: Shop/buy request.coupon (optional)", serversFirst]);
  }
  assert.deepEqual(report(shop({}, { coupon: text.optional() }), shop()), [
    "removed: Shop/buy request.coupon. The server ignores it",
    compatible,
  ]);
});

test("the rule of a new field gets a warning if old clients can send that field in a record", () => {
  const now = field(z.string().refine(Boolean).optional()).catchall(z.string());
  assert.match(
    report(request(z.record(z.string(), z.string())), request(now)).join("\n"),
    /^warning: .*a: a refinement/m,
  );
});

test("a change of a shared schema is printed once, with its methods", () => {
  assert.deepEqual(report(shop(), shop({ status: status("refunded") })), [
    'added: "refunded" to reply.status of buy, cancel and get; reply[].status of list. Old clients read it as their fallback',
    serversFirst,
  ]);
});

test("a renamed field of a shared schema is printed once, also if it was optional", () => {
  const lines = report(shop({ note: text.default("") }), shop({ remark: text.default("") }));
  assert.deepEqual(
    lines.slice(0, -1).map((line) => line.split(/[,.] (?:so|If) /)[0]),
    [
      "added: reply.remark of buy, cancel and get; reply[].remark of list (optional)",
      "breaking: reply of buy, cancel and get; reply[] of list: lost note and gained remark",
      "breaking: Shop/buy reply: stored replies may not match",
    ],
  );
});

test("a changed type hides its consequences except those for stored replies, and a method's name accepts all", () => {
  const names = ["buy", "cancel", "get", "list"].map((name) => `Shop/${name}`);
  const change = "reply.item of buy, cancel and get; reply[].item of list: the type changed from string to integer";
  const stored = `Shop/buy reply.item: ${outdatedStoredReply("").text}`;
  const now = shop({ item: z.int() });
  assert.deepEqual(report(shop(), now), [
    `breaking: ${change}`,
    `breaking: ${stored}`,
    `This breaks the clients of HEAD. If that is intended, run "export --accept ${names.join(" --accept ")}"`,
  ]);
  assert.deepEqual(report(shop(), now, Object.fromEntries(names.map((name) => [name, 1]))), [
    `accepted: ${change}`,
    `accepted: ${stored}`,
    "Compatible with the clients of HEAD, apart from what was accepted.",
  ]);
});

test("a bound that the new type lacks is not reported beside that type", () => {
  for (const [type, name] of [
    [z.iso.date(), "date string"],
    [z.union([z.string(), z.number()]), "string or number"],
  ] as const) {
    assert.deepEqual(report(reply(field(text)), reply(field(type))).slice(0, -1), [
      `breaking: Shop/buy reply.a: the type changed from string to ${name}`,
    ]);
  }
  assert.deepEqual(report(request(p.struct({ a: p.u8 })), request(p.struct({ a: p.string }))).slice(0, -1), [
    "breaking: Shop/buy request.a: the type changed from u8 to string",
  ]);
});

test("a wider type does not hide a narrower bound", () => {
  assert.deepEqual(report(request(field(text)), request(field(text.max(5).nullable()))).slice(0, -1), [
    "breaking: Shop/buy request.a: server requires maxLength 5, client allows 100",
  ]);
});

test("each compatible edit gets one line", () => {
  const choices = (...more: string[]) => p.enumeration(["other", ...more], { fallback: "other" });
  const [a, b] = [p.u8, p.bool];
  for (const [old, now, line] of [
    [request(z.string()), { ...request(z.string()), get: p.unary(a, b) }, "added: Shop/get"],
    [reply(z.object({})), reply(field(text)), "added: Shop/buy reply.a"],
    [reply(p.struct({})), reply(p.struct({ a: p.optional(a) })), "added: Shop/buy reply.a (optional)"],
    [
      reply(choices()),
      reply(choices("a", "b")),
      'added: "a", "b" to Shop/buy reply. Old clients read them as their fallback',
    ],
    [request(z.enum(["a"])), request(z.enum(["a", "b"])), 'added: "b" to Shop/buy request'],
    [request(field(text)), request(field(text.optional())), "changed: Shop/buy request.a: is now optional"],
    [request(z.int().max(5)), request(z.int().max(9)), "changed: Shop/buy request: maximum was 5, and is now 9"],
    [reply(z.string()), reply(z.string().refine(Boolean)), "changed: Shop/buy reply: a refinement is new"],
    [request(p.struct({ a, b })), request(p.struct({ b, a })), "changed: Shop/buy request"],
    [
      { buy: p.unary(a, b) },
      { buy: p.unary(a, b, { errors: { gone: b } }) },
      "added: Shop/buy error gone. Old clients get it as a plain RpcError",
    ],
  ] as const) {
    const lines = report(old, now);
    assert.deepEqual(lines.slice(0, -1), [line]);
    assert.ok(lines.at(-1)?.startsWith(compatible), line);
  }
});

test("a new .trim() of an old field is called by its name", () => {
  assert.match(
    report(request(z.string()), request(z.string().trim()))[0] ?? "",
    /^breaking: .*: a \.trim\(\), .* is new/,
  );
});
