import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { readInput } from "../src/validators/read-input.ts";

const Base: z.ZodType = z.lazy(() => z.object({ id: z.string(), parent: Base.optional() }));
const Kind: z.ZodType = z.lazy(() =>
  z.union(["a", "b", "c"].map((type) => z.object({ type: z.literal(type), parent: Kind.optional() }))),
);
const Open: z.ZodType = z.lazy(() => {
  const Linked = z.object({ parent: Open.optional() });
  return Linked.and(Linked).and(z.record(z.string(), z.unknown()));
});

for (const [name, schema] of Object.entries({ "a union": Base.and(Kind), "a record": Open })) {
  test(`the input of a recursive intersection with ${name} does not multiply at each level`, () => {
    let inputs = [readInput(schema)];
    for (let depth = 0; depth < 20; depth++) {
      const objects = new Set(inputs.flatMap((input) => input.objects));
      assert.ok(objects.size > 0 && objects.size < 1000, `${objects.size} objects at depth ${depth}`);
      assert.ok(inputs.every(({ items }) => items.length < 10));
      inputs = [...objects].flatMap((read) => read().get("parent") ?? []);
    }
  });
}
