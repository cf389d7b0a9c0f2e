import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { callListener, isPrintableError } from "./user-function.ts";

test("an error of another realm is printable, but an object that resembles one is not", () => {
  assert.equal(isPrintableError(runInNewContext("new TypeError('broken')")), true);
  assert.equal(isPrintableError({ name: "Error", message: "broken", stack: "" }), false);
});

test("a listener's error of another realm becomes a warning, as under Jest", async () => {
  const warnings = await warningsOf(() => callListener(() => runInNewContext("throw new Error('broken')")));
  assert.match(warnings.join(), /broken$/);
});
