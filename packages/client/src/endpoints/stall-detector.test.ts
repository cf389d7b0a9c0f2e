import assert from "node:assert/strict";
import { test } from "node:test";
import { isStalled, type StallState, applyCheck } from "./stall-detector.ts";

/** Looks at a connection: `.` nothing came, `!` something came, `-` no call is open. Returns the number of the look at which it was silent first. */
function silentAt(checks: string, ping: () => boolean = () => true): number | undefined {
  const known: StallState = { activity: 0, quietChecks: 0, isPinged: false, hasResponded: true, isSuspect: false };
  for (const [index, look] of checks.split("").entries()) {
    applyCheck(known, { activity: known.activity + (look === "!" ? 1 : 0), isBusy: look !== "-", ping });
    if (isStalled(known)) return index + 1;
  }
  return undefined;
}

test("a server is silent at the fifth look in a row at which calls wait and nothing has come, once it was asked", () => {
  assert.equal(silentAt("....."), 5);
  assert.equal(silentAt("....!....."), 10);
  assert.equal(silentAt("....-....."), 10, "an idle connection is not silent");
  assert.equal(silentAt("....!....!...."), undefined);
});

test("a server that may not be asked is never silent: it may be slow", () => {
  assert.equal(
    silentAt(".".repeat(100), () => false),
    undefined,
  );
});

test("a server is asked once in each silence, and that it answers is enough", () => {
  let asked = 0;
  silentAt("..!..!.!.", () => (asked++, true));
  assert.equal(asked, 2);
});
