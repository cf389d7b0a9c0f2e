import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveLimits } from "./limits.ts";

test("maxStreams: 0 is refused, since it does not mean no limit", () => {
  for (const maxStreams of [1, Infinity]) assert.equal(resolveLimits("Caller", { maxStreams }).maxStreams, maxStreams);
  assert.throws(
    () => resolveLimits("Caller", { maxStreams: 0 }),
    /limits\.maxStreams: expected more than 0, or Infinity/,
  );
});
