// The work on a message does not multiply with each level of a recursive schema.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { z } from "zod";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";
import { arrives, eachRow } from "./schema-rows.ts";

const limit = z.number().catch(20);

/** With twice the work at each level, a call with such a value would never end. */
const deeplyNested = (leaf: unknown, wrap: (inner: unknown) => unknown) =>
  Array.from({ length: 60 }).reduce(wrap, leaf);

test("a value arrives that is nested 60 deep in a union whose members lead to the same schema", () => {
  const inList = (inner: unknown) => [inner];
  const inObject = (inner: unknown) => ({ next: inner });
  const asKey = (inner: unknown) => new Map([[inner, "a"]]);
  const Json: Untyped = v.lazy(() => v.union([v.number(), v.array(Json), v.record(v.string(), Json)]));
  const Keys: Untyped = z.lazy(() => z.union([z.number(), z.map(Keys, z.string()), z.map(Keys, z.boolean())]));
  const Chain: Untyped = z.lazy(() =>
    z.union([
      z.number(),
      z.instanceof(Temporal.PlainDate),
      z.date(),
      z.object({ next: Chain }),
      z.object({ next: Chain, id: z.string() }),
    ]),
  );
  return arrives([
    [z.json(), deeplyNested(1n, inList), deeplyNested(1, inList)],
    [z.json(), deeplyNested(1n, inObject), deeplyNested(1, inObject)],
    [Json, deeplyNested(1, inList)],
    [Json, deeplyNested(1, inObject)],
    [Keys, deeplyNested(1n, asKey), deeplyNested(1, asKey)],
    [Chain, deeplyNested(1n, inObject), deeplyNested(1, inObject)],
    [Chain, deeplyNested(new Date(0), inObject)],
    [Chain, deeplyNested(Temporal.PlainDate.from("2030-01-01"), inObject)],
  ]);
});

test("a filter that is nested 60 deep arrives, or is refused, although Zod's members share their issues", async () => {
  const Query: Untyped = z.lazy(() =>
    z.union([
      z.object({ op: z.literal("is"), value: z.unknown() }),
      z.object({ args: z.array(Query), op: z.literal("and") }),
      z.object({ args: z.array(Query), op: z.literal("or") }),
    ]),
  );
  const inOr = (inner: unknown) => ({ args: [inner], op: "or" });
  await eachRow([[Query, deeplyNested({ op: "is", value: undefined }, inOr)]], async (call, [, sent], what) => {
    assert.equal(JSON.stringify(await call()), JSON.stringify(sent), what);
  });
  await eachRow([[Query, deeplyNested({ op: "other", value: undefined }, inOr)]], async (call, _, what) => {
    assert.equal((await failure(call())).code, what.startsWith("request") ? "invalid_argument" : "internal", what);
  });
});

test("a value arrives whose schema is an intersection with a recursive field on both sides", () => {
  const entryOf = (parent: () => Untyped, parentOfFile: () => Untyped): Untyped =>
    z.lazy(() =>
      z.intersection(
        z.object({ limit, parent: parent().optional() }),
        z.discriminatedUnion("type", [
          z.object({ type: z.literal("file"), parent: parentOfFile() }),
          z.object({ type: z.literal("folder") }),
        ]),
      ),
    );
  const [getEntry, getOwn, getShared] = [() => Entry, () => Own, () => Shared];
  const [Entry, Own, Shared] = [entryOf(getEntry, getEntry), entryOf(getOwn, getShared), entryOf(getShared, getOwn)];
  const folders = (limit: unknown) =>
    deeplyNested({ limit, type: "folder" }, (parent) => ({ limit, type: "folder", parent }));
  return arrives([
    [Entry, folders(5n), folders(5)],
    [Own, folders(5)],
  ]);
});

test("a value arrives whose schema intersects an object with many recursive members", () => {
  const Entry: Untyped = z.lazy(() => {
    const parent = Entry.optional();
    const members = Array.from({ length: 20 }, (_, type) => z.object({ type: z.literal(`t${type}`), parent }));
    return z.intersection(z.object({ limit, parent }), z.union(members));
  });
  const entry = (limit: unknown) => ({ limit, type: "t0", parent: { limit, type: "t1" } });
  return arrives([[Entry, entry(5n), entry(5)]]);
});
