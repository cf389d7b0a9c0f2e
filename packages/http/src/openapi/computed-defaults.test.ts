import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import * as z from "zod";
import { toOpenApi } from "./to-open-api.ts";

function documentOf(Order: z.ZodType): string {
  return JSON.stringify(toOpenApi([service("Shop", { order: unary(Order, Order) })]));
}

test("the document shows no result of a function that computes a default or a fallback", () => {
  const id = () => z.string().default(() => "computed");
  const Order = z.object({
    id: id(),
    described: id().describe("An id"),
    wrapped: id().nullable().optional().readonly(),
    prefault: z.string().prefault(() => "computed"),
    fallback: z.string().catch(() => "computed"),
  });
  assert.doesNotMatch(documentOf(Order), /computed/);
});

test("the document shows Zod's constant defaults and fallbacks", () => {
  const Order = z.object({
    count: z.number().default(7),
    tags: z.array(z.string()).default(["new"]),
    color: z.string().catch("red"),
  });
  assert.match(documentOf(Order), /"default":7.*"default":\["new"\].*"default":"red"/);
});
