/* Keeps the table of user-supplied functions complete. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { functionOptions } from "../../../packages/conformance/test/support/function-options.ts";
import { callRows } from "../../../packages/conformance/test/support/user-functions-in-calls.ts";
import { otherRows } from "../../../packages/conformance/test/support/user-functions-outside-calls.ts";

const folder = "packages/conformance/test/support";

test("every option that takes a function has a row", () => {
  const tested = new Set([...callRows, ...otherRows].map(({ name }) => /^\w+\.\w+/.exec(name)?.[0]));
  const missing = functionOptions().filter((option) => !tested.has(option));
  const advice = missing.map(
    (option) => `Add a row named "${option}" to the table of user-supplied functions.
- If a call triggers the function, add it to ${folder}/user-functions-in-calls.ts:
    { name: "${option}", context: …, result: …, setup: (hook) => … }
  \`setup\` passes \`hook.fn()\` as the option, as the row "ServerOptions.onError" does.
- Otherwise, add it to ${folder}/user-functions-outside-calls.ts.
- If Pipit itself implements the option's functions, add its type to \`ours\` in ${folder}/function-options.ts instead.`,
  );
  assert.ok(missing.length === 0, advice.join("\n\n"));
});
