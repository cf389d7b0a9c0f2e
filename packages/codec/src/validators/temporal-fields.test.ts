/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { requireSync, runSchema } from "./run-schema.ts";

const day = v.optional(v.instance(Temporal.PlainDate));
const names = v.optional(v.array(v.string()));

/** Returns a schema whose lazy parts create new schemas, and a function that counts how many a validation creates. */
function endless(create: (next: () => v.GenericSchema) => v.GenericSchema) {
  let count = 0;
  const next = (): v.GenericSchema => v.lazy(() => (count++, create(next)));
  const schema = next();
  void runSchema(schema, {});
  function schemasCreatedFor(message: unknown): number {
    count = 0;
    assert.equal(requireSync(runSchema(schema, message)).issues, undefined);
    return count;
  }
  return { schema, schemasCreatedFor };
}

function tree(depth: number, leaf: object = {}): object {
  return depth === 0 ? leaf : { left: tree(depth - 1, leaf), right: tree(depth - 1, leaf) };
}

test("the members of an endless union do not multiply with the depth of a message", () => {
  const { schemasCreatedFor } = endless((next) =>
    v.union([v.object({ left: v.optional(next()) }), v.object({ left: next(), day })]),
  );
  const chain = Array.from({ length: 14 }).reduce<object>((left) => ({ left }), {});
  assert.ok(schemasCreatedFor(chain) < 2000);
});

test("an endless schema gets its Temporal values, but is not followed through all of a huge message", () => {
  const { schema, schemasCreatedFor } = endless((next) =>
    v.object({ left: v.optional(next()), right: v.optional(next()), day, names }),
  );
  assert.equal(requireSync(runSchema(schema, tree(8, { day: "2030-01-31" }))).issues, undefined);
  // Valibot itself creates one schema for each of the 4,096 objects.
  assert.equal(schemasCreatedFor({ names: Array(100_000).fill("Ada"), left: tree(11) }), 4096);
});
