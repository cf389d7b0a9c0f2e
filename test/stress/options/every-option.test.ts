import assert from "node:assert/strict";
import { test } from "node:test";
import { unsweptInterfaces } from "./sweep/exceptions.ts";
import { usesOf } from "./sweep/sites.ts";
import { listOptions } from "./sweep/table.ts";

test("the sweep has a use for every option of the table, or a reason to have none", () => {
  const unused = listOptions().filter((option) => Object.keys(usesOf(option)).length === 0);
  assert.deepEqual(new Set(unused.map(({ owner }) => owner)), new Set(Object.values(unsweptInterfaces).flat()));
});
