import assert from "node:assert/strict";
import { test } from "node:test";
import { mergeResilience } from "./resilience-options.ts";

test("a retry budget is merged field by field", () => {
  const { retry } = mergeResilience({ retry: { budget: { ratio: 0.5 } } }, { retry: { budget: { perSecond: 2 } } });
  assert.deepEqual(retry?.budget, { ratio: 0.5, perSecond: 2 });
});
