import assert from "node:assert/strict";
import { test } from "node:test";
import { isStalled, type StallState, applyCheck } from "./responsiveness-monitor.ts";

/** Looks at a connection: `.` nothing came, `!` something came, `-` no call is open. Returns the number of the look at which it was silent first. */
function silentAt(checks: string, ping: () => boolean = () => true): number | undefined {
  const known: StallState = { activity: 0, quietChecks: 0, isPinged: false, hasResponded: true, isSuspect: false };
  for (const [index, look] of checks.split("").entries()) {
    applyCheck(known, { activity: known.activity + (look === "!" ? 1 : 0), isBusy: look !== "-", ping });
    if (isStalled(known)) return index + 1;
  }
  return undefined;
}

test("a pinged connection with open calls is stalled at the fifth consecutive check without data", () => {
  assert.equal(silentAt("....."), 5);
  assert.equal(silentAt("....!....."), 10);
  assert.equal(silentAt("....-....."), 10, "an idle connection is not silent");
  assert.equal(silentAt("....!....!...."), undefined);
});

test("a connection that cannot be pinged is never stalled: its server may be slow", () => {
  assert.equal(
    silentAt(".".repeat(100), () => false),
    undefined,
  );
});

test("a quiet server is pinged once, and its answer is enough", () => {
  let asked = 0;
  silentAt("..!..!.!.", () => (asked++, true));
  assert.equal(asked, 2);
});
