import assert from "node:assert/strict";
import { test } from "node:test";
import { exceptionFor, exceptions } from "./exceptions.ts";
import { run } from "./search.ts";
import { testValues } from "./suite.ts";

// As many seeds as fit into five seconds of CPU time.
testValues(350);

for (const exception of exceptions) {
  test(`the exception is still needed: ${exception.difference}`, async () => {
    const { differences } = await run(exception.example);
    assert.deepEqual(
      differences.map((difference) => exceptionFor(difference, exception.example)),
      [exception],
    );
  });
}
