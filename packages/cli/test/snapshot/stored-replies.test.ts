import assert from "node:assert/strict";
import { test } from "node:test";
import { optional, string, struct, u32 } from "@pipit/codec";
import { type Idempotency, unary } from "@pipit/core";
import * as z from "zod";
import { findingsOf } from "./findings-of.ts";

function warns(old: unknown, now: unknown, idempotency: Idempotency = "once"): boolean {
  const method = (reply: unknown) => unary(string, reply as typeof string, { idempotency });
  return findingsOf(method(old), method(now)).some(({ text }) => text.includes("a retry of a once call"));
}

test("a reply that its stored predecessors do not match is a warning, only for a once method", () => {
  const Order = z.object({ id: z.number() });
  assert.ok(warns(Order, Order.extend({ note: z.string() })));
  assert.ok(!warns(Order, Order.extend({ note: z.string() }), "none"));
  assert.ok(!warns(Order, Order.extend({ note: z.string().optional() })));
});

test("a struct can gain optional fields, and reorder them", () => {
  const Order = struct({ id: u32, cents: u32 });
  assert.ok(!warns(Order, struct({ cents: u32, id: u32, note: optional(string) })));
  assert.ok(warns(Order, struct({ id: u32, cents: u32, note: string })));
});

test("a new required field in the data of a declared error is a warning too", () => {
  const method = (data: z.ZodType) => unary(string, string, { idempotency: "once", errors: { soldOut: data } });
  const findings = findingsOf(method(z.object({})), method(z.object({ left: z.number() })));
  const warnings = findings.filter(({ level }) => level === "warning");
  assert.match(
    warnings.map(({ path, text }) => `${path}: ${text}`).join(),
    /error soldOut.*left.*a retry of a once call/,
  );
});
