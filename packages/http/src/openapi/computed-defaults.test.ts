import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import * as z from "zod";
import { toOpenApi } from "./to-open-api.ts";

test("the document shows Zod's constant defaults, and omits the computed ones", () => {
  const id = z.string().default(() => "computed");
  const Order = z.object({
    id,
    described: id.describe("An id"),
    wrapped: id.nullable().optional().readonly(),
    prefault: z.string().prefault(() => "computed"),
    count: z.number().default(7),
    tags: z.array(z.string()).default(["new"]),
  });
  const text = JSON.stringify(toOpenApi([service("Shop", { order: unary(Order, Order) })]));
  assert.doesNotMatch(text, /computed/);
  assert.match(text, /"default":7.*"default":\["new"\]/);
});
