/* Keeps the table of user-functions-basic.long.test.ts complete. The rows are in support/user-functions-*.ts. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { functionOptions } from "../../../packages/conformance/test/support/function-options.ts";
import { callRows } from "../../../packages/conformance/test/support/user-functions-in-calls.ts";
import { otherRows } from "../../../packages/conformance/test/support/user-functions-outside-calls.ts";

test("every option that takes a function has a row", () => {
  const packages = readdirSync(new URL("../../../packages/", import.meta.url)).filter(
    (name) => !["conformance", "simulation"].includes(name),
  );
  const tested = new Set([...callRows, ...otherRows].map(({ name }) => /^\w+\.\w+/.exec(name)?.[0]));
  const missing = functionOptions(packages).filter((option) => !tested.has(option));
  assert.deepEqual(missing, []);
});
