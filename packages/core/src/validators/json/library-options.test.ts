/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import * as z from "zod";
import { inputJsonSchema, libraryOptions } from "./library-options.ts";

test("a described or refined Temporal class has the JSON Schema of its text", () => {
  const Day = z.instanceof(Temporal.PlainDate);
  for (const schema of [Day.describe("Due"), Day.refine(({ year }) => year > 2000)]) {
    const { type, format } = z.toJSONSchema(schema, libraryOptions);
    assert.deepEqual([type, format], ["string", "date"]);
  }
});

test("a description handles the rejection of an async default, and leaves Promise.prototype alone", async () => {
  const members: PropertyKey[][] = [];
  function fail(): never {
    members.push(Reflect.ownKeys(Promise.prototype));
    return Promise.reject(new Error("No current user")) as never;
  }
  const inner = z.object({ a: z.string().default(fail), b: z.string().prefault(fail), c: z.string().catch(fail) });
  const schema = z.object({
    nested: z.any().default(() => ({ id: 1, users: [Object.freeze({ user: fail() })] })),
    lazy: z.lazy(() => z.string().default(fail)),
    get list() {
      return z.array(inner);
    },
  });
  inputJsonSchema(schema, libraryOptions);
  await setImmediate();
  assert.ok(members.length >= 5);
  for (const keys of members) assert.deepEqual(keys, Reflect.ownKeys(Promise.prototype));
});
