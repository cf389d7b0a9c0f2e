import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { requireSync, runSchema } from "../src/validators/run-schema.ts";

const voidSchemas = [z.void(), z3.void(), v.void()];

test("a void schema takes null and {} for undefined", () => {
  for (const schema of voidSchemas) {
    for (const value of [undefined, null, {}]) {
      const result = requireSync(runSchema(schema, value));
      assert.ok(result.issues === undefined);
      assert.equal(result.value, undefined);
    }
  }
});

test("a void schema rejects every value that may have data", () => {
  const hidden = Object.defineProperty({}, "toJSON", { value: () => "secret" });
  for (const schema of voidSchemas) {
    for (const value of [{ id: 1 }, hidden, new Map([[1, 2]]), new Date(0), [], "", 0, false]) {
      assert.notEqual(requireSync(runSchema(schema, value)).issues, undefined);
    }
  }
});

test("a void schema with a fallback still gives that for null and {}", () => {
  for (const value of [null, {}]) {
    const result = requireSync(runSchema(v.fallback(v.void(), "fallback" as never), value));
    assert.ok(result.issues === undefined);
    assert.equal(result.value, "fallback");
  }
});
