import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { attempt } from "../../test/support/attempt.ts";
import { Breaker } from "./breaker.ts";

function rig(failures: number): {
  breaker: Breaker;
  ejected: string[];
  pool: { eject(id: string, forMs?: number): boolean };
} {
  const ejected: string[] = [];
  const pool = { eject: (id: string, forMs?: number) => ejected.push(`${id} ${forMs}`) > 0 };
  return { breaker: new Breaker({ failures, openMs: 50 }), ejected, pool };
}

test("a breaker opens after so many failures in a row, and after its time opens again at the first failure", () => {
  const { breaker, ejected, pool } = rig(3);
  for (let count = 0; count < 2; count++) breaker.record(attempt("a", "failed"), pool);
  assert.deepEqual(ejected, []);
  breaker.record(attempt("a", "failed"), pool);
  assert.deepEqual(ejected, ["a 50"]);
  breaker.record(attempt("a", "failed"), pool);
  assert.deepEqual(ejected, ["a 50", "a 50"]);
});

test("an answer resets the count of failures; refused and cancelled calls do not count", () => {
  const { breaker, ejected, pool } = rig(2);
  breaker.record(attempt("a", "failed"), pool);
  breaker.record(attempt("a", "refused"), pool);
  breaker.record(attempt("a", "cancelled"), pool);
  breaker.record(attempt("a", "ok"), pool);
  breaker.record(attempt("a", "failed"), pool);
  assert.deepEqual(ejected, []);
});

test("failures of endpoints that have left are forgotten", () => {
  const { breaker, ejected, pool } = rig(2);
  breaker.record(attempt("a", "failed"), pool);
  breaker.update(1, new Set(["b"]));
  breaker.record(attempt("a", "failed"), pool);
  assert.deepEqual(ejected, []);
});

test("options out of range are refused", () => {
  assert.throws(() => new Breaker({ failures: 0 }), RangeError);
  assert.throws(() => new Breaker({ openMs: 0 }), RangeError);
});

test("a time given as text, as from the environment, is a number of milliseconds", () => {
  let ejectedForMs: number | undefined;
  const breaker = new Breaker({ failures: 1, openMs: "50" as unknown as number });
  breaker.record(attempt("a", "failed"), { eject: (_id, forMs) => (ejectedForMs = forMs) !== undefined });
  assert.equal(ejectedForMs, 50);
});

/** The attempts, counted from 1, that open the breaker of two endpoints. `a` and `b` succeed; `A` and `B` fail. */
function openings(history: string, rest: Parameters<typeof attempt>[2] = {}, breaker = new Breaker()): number[] {
  breaker.update(2, new Set());
  return history.split("").flatMap((letter, index) => {
    const id = letter.toLowerCase();
    const report = letter === id ? attempt(id, "ok") : attempt(id, "failed", rest);
    return breaker.record(report, { eject: () => true }) ? [index + 1] : [];
  });
}

test("by default, five failures open the breaker if the others succeed, or get no calls", () => {
  assert.deepEqual(openings("AbAbAbAbA"), [9]);
  assert.deepEqual(openings("AAAAA"), [5]);
});

test("failures that all endpoints share open only a breaker with an explicit count", () => {
  assert.deepEqual(openings("AB".repeat(100)), []);
  assert.deepEqual(openings("AB".repeat(5), {}, new Breaker({ failures: 5 })), [9, 10]);
});

test("by default, attempts that were sent together fail as one", () => {
  assert.deepEqual(openings("A".repeat(100), { sentAtMs: 0, nowMs: 1 }), []);
});

test("where half of all calls fail, chance opens no breaker, but a broken endpoint does", () => {
  const random = seededRandom(1);
  const noise = "ABab".repeat(50) + Array.from({ length: 10_000 }, () => "abAB"[random.u32() % 4]).join("");
  assert.deepEqual(openings(noise), []);
  assert.notDeepEqual(openings(noise + "AbAB".repeat(20)), []);
});

test("an error response that shows a fault counts only by default", () => {
  const unknown = { result: "ok", isFault: true } as const;
  assert.deepEqual(openings("AAAAA", unknown), [5]);
  assert.deepEqual(openings("AAAAA", unknown, new Breaker({ failures: 5 })), []);
});

test("a burst of timeouts opens the breaker only if the other endpoint answers well within the deadline", () => {
  const opens = (otherMs: number) => {
    const { pool, ejected } = rig(1);
    const breaker = new Breaker();
    breaker.update(2, new Set());
    for (let nowMs = 1_000; nowMs < 1_020; nowMs++) {
      const took = (ms: number) => ({ sentAtMs: nowMs - ms, nowMs, deadlineMs: nowMs - ms + 1_000 });
      breaker.record(attempt("a", "failed", took(1_000)), pool);
      breaker.record(attempt("b", "ok", took(otherMs)), pool);
    }
    return ejected.length > 0;
  };
  assert.deepEqual([opens(100), opens(900)], [true, false]);
});

test("two of three endpoints that fail at once are ejected, even if the third is always slow", () => {
  const { pool, ejected } = rig(1);
  const breaker = new Breaker();
  breaker.update(3, new Set());
  for (let round = 0; round < 5; round++) {
    for (const id of ["a", "b"]) breaker.record(attempt(id, "failed", { deadlineMs: 1_000 }), pool);
    breaker.record(attempt("c", "ok", { nowMs: 600, deadlineMs: 1_000 }), pool);
  }
  assert.equal(ejected.length, 2);
});

test("however common failures are, fifty in a row open the breaker", () => {
  const breaker = new Breaker();
  breaker.update(1000, new Set());
  for (let id = 0; id < 400; id++) breaker.record(attempt(`other${id}`, "failed"), { eject: () => true });
  const opens = Array.from({ length: 50 }, () => breaker.record(attempt("a", "failed"), { eject: () => true }));
  assert.equal(opens.indexOf(true), 49);
});

test("the streak that opens the breaker grows with the recent failure rate, and shrinks again", () => {
  const streakAfter = (history: string): number => (openings(history + "A".repeat(50))[0] ?? 0) - history.length;
  const flaky = "Bb".repeat(300);
  // Half of all attempts fail, and 0.5 ** 17 is the first power below one in 100,000.
  assert.deepEqual([streakAfter(flaky), streakAfter(flaky + "b".repeat(200))], [17, 5]);
});

test("unreachable endpoints do not count when the breaker asks whether most endpoints share a failure", () => {
  const opens = (unreachableCount: number): boolean => {
    const breaker = new Breaker();
    breaker.update(4, new Set());
    const ids = "ab".repeat(5).split("");
    return ids.some((id) => breaker.record(attempt(id, "failed"), { eject: () => true }, unreachableCount));
  };
  assert.deepEqual([opens(0), opens(1)], [true, false]);
});

test("starting over forgets streaks and earlier attempts, but an open breaker stays half-open", () => {
  const { breaker, pool } = rig(2);
  const fails = (id: string, sentAtMs: number) => breaker.record(attempt(id, "failed", { sentAtMs }), pool);
  for (const id of ["open", "open", "closed"]) fails(id, 0);
  breaker.startOver(100);
  assert.deepEqual([fails("open", 99), fails("open", 100), fails("closed", 100)], [false, true, false]);
});

test("the failures of an endpoint that has left or was excused no longer look shared", () => {
  for (const forget of [(breaker: Breaker) => breaker.forget("b"), (breaker: Breaker) => breaker.startOver(0)]) {
    const breaker = new Breaker();
    openings("B", {}, breaker);
    forget(breaker);
    assert.deepEqual(openings("AAAAA", {}, breaker), [5]);
  }
});
