import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveLimits } from "./limits.ts";

test("maxStreams: 0 is accepted with a warning that it does not mean no limit", (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  for (const maxStreams of [0, 1, Infinity])
    assert.equal(resolveLimits("Caller", { maxStreams }).maxStreams, maxStreams);
  assert.equal(warn.mock.callCount(), 1);
  assert.match(
    String(warn.mock.calls[0]?.arguments[0]),
    /^Option limits\.maxStreams: expected more than 0, or Infinity/,
  );
});
