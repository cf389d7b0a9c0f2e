import assert from "node:assert/strict";
import { test } from "node:test";
import type { ValidatorSchema } from "@pipit/core/internal";
import { compareRules } from "./compare-rules.ts";

test("making an inclusive bound exclusive is breaking, as from min(0) to positive()", () => {
  assert.deepEqual(compareRules({ minimum: 0 }, { exclusiveMinimum: 0 }, "request.amount", "client"), [
    { level: "breaking", path: "request.amount", text: "server requires exclusiveMinimum 0, client does not" },
  ]);
});

/** The numeric bounds, as JSON Schema Validation defines them in section 6.2. */
const bounds: Readonly<Record<string, (value: number, limit: number) => boolean>> = {
  minimum: (value, limit) => value >= limit,
  exclusiveMinimum: (value, limit) => value > limit,
  maximum: (value, limit) => value <= limit,
  exclusiveMaximum: (value, limit) => value < limit,
};

test("a changed bound is breaking exactly if the reader rejects a number that the writer may send", () => {
  const values = [-2, -1.5, -1, -0.5, 0, 0.5, 1, 1.5, 2];
  const rules = Object.entries(bounds).flatMap(([keyword, holds]) =>
    [-1, 0, 1].map((limit) => ({
      schema: { type: "number", [keyword]: limit } satisfies ValidatorSchema,
      accepts: (value: number) => holds(value, limit),
    })),
  );
  for (const written of rules) {
    for (const read of rules) {
      const isRejected = values.some((value) => written.accepts(value) && !read.accepts(value));
      const levels = compareRules(written.schema, read.schema, "request", "client").map(({ level }) => level);
      assert.deepEqual(levels, isRejected ? ["breaking"] : [], JSON.stringify([written.schema, read.schema]));
    }
  }
});
