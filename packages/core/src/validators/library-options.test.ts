/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import * as z from "zod";
import { libraryOptions } from "./library-options.ts";

test("a described or refined Temporal class has the JSON Schema of its text", () => {
  const Day = z.instanceof(Temporal.PlainDate);
  for (const schema of [Day.describe("Due"), Day.refine(({ year }) => year > 2000)]) {
    const { type, format } = z.toJSONSchema(schema, libraryOptions);
    assert.deepEqual([type, format], ["string", "date"]);
  }
});
