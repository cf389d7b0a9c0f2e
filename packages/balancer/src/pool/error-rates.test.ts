import assert from "node:assert/strict";
import { test } from "node:test";
import { type Outcome, peakEwma } from "@pipit/balancer";
import { weighted } from "../../test/support/fixtures.ts";
import { Testbed } from "../../test/support/testbed.ts";

const ok: Partial<Outcome> = {};
const denied: Partial<Outcome> = { error: "denied" };
const notFound: Partial<Outcome> = { error: "application" };

/** Calls to one endpoint with the same outcome. */
type Calls = readonly [id: string, outcome: Partial<Outcome>, count: number];

function after(history: readonly Calls[], list = weighted(1, 1)): Testbed {
  const bed = new Testbed(peakEwma, list);
  for (const [id, outcome, count] of history) bed.call(id, outcome, count);
  return bed;
}

/** The number of errors in a row at which an endpoint gets a penalty, or Infinity if 50 bring none. */
function errorsUntilPenalty(bed: Testbed, outcome: Partial<Outcome>, id = "a", draw = 0): number {
  for (let errors = 1; errors <= 50; errors += 1) {
    bed.draws = [draw];
    bed.call(id, outcome);
    if (bed.stats(id).penaltyMs > 0) return errors;
  }
  return Number.POSITIVE_INFINITY;
}

test("a fault of the server is penalized at once", () => {
  assert.equal(errorsUntilPenalty(after([]), { error: "fault" }), 1);
});

test("denials are penalized from the 3rd in a row, and at the latest from the 13th if the whole pool denies", () => {
  const cases: readonly (readonly [history: Calls[], errors: number])[] = [
    [[], 3],
    [[["b", denied, 10]], 11],
    [[["b", denied, 200]], 13],
    [
      [
        ["b", denied, 200],
        ["b", ok, 300],
      ],
      3,
    ],
    [
      [
        ["a", denied, 2],
        ["a", ok, 30],
      ],
      3,
    ],
    // Attempts without a response do not lower the error rate.
    [
      [
        ["a", denied, 2],
        ["a", { result: "cancelled" }, 30],
      ],
      1,
    ],
  ];
  for (const [history, expected] of cases) {
    assert.equal(errorsUntilPenalty(after(history), denied), expected, JSON.stringify(history));
  }
  assert.equal(errorsUntilPenalty(after([]), { ...denied, result: "refused" }), 3);
});

test("application errors are penalized only at a rate that exceeds a measured peer's by 0.7", () => {
  const cases: readonly (readonly [history: Calls[], errors: number])[] = [
    [[["b", ok, 1]], 10],
    [[["b", notFound, 1]], 14],
    [[["b", notFound, 3]], Number.POSITIVE_INFINITY],
    [[], Number.POSITIVE_INFINITY],
  ];
  for (const [history, expected] of cases) {
    assert.equal(errorsUntilPenalty(after(history), notFound), expected, JSON.stringify(history));
  }
  assert.equal(errorsUntilPenalty(after([], weighted(1)), notFound), Number.POSITIVE_INFINITY);
});

test("the peer for the comparison is drawn evenly from the other endpoints", () => {
  for (const [id, draw, peer] of [
    ["a", 0.49, "c"],
    ["a", 0.5, "b"],
    ["b", 0.49, "a"],
    ["b", 0.5, "c"],
    ["c", 0.49, "a"],
    ["c", 0.99, "b"],
  ] as const) {
    const bed = after([[peer, ok, 1]], weighted(1, 1, 1));
    assert.equal(errorsUntilPenalty(bed, notFound, id, draw), 10, `${id} with draw ${draw}`);
  }
});

test("application errors that arrive after the last endpoint has left are harmless", () => {
  const bed = after([]);
  const pick = bed.open("a", 20);
  bed.balancer.update([]);
  for (let call = 0; call < 20; call += 1) pick.done({ result: "ok", elapsedMs: 1, ...notFound });
  assert.equal(bed.choose(), "-");
});

test("a denial is no latency sample, but an application error is", () => {
  assert.equal(after([["a", denied, 1]]).stats("a").latencyMs, undefined);
  assert.equal(after([["a", notFound, 1]]).stats("a").latencyMs, 10);
});

test("the first penalty is 8 times the attempt's duration, or the typical latency if the attempt is untimed", () => {
  for (const [outcome, count] of [
    [{ result: "failed" }, 1],
    [denied, 3],
  ] as const) {
    const penaltyMs = (untimed: boolean) =>
      after([["a", { ...outcome, elapsedMs: 100, untimed }, count]]).stats("a").penaltyMs;
    assert.deepEqual([penaltyMs(false), penaltyMs(true)], [800, 240]);
  }
});

test("the second penalized error in a row holds the full penalty for `decayMs`, or until a success", () => {
  const cases: readonly (readonly [history: Calls[], ageMs: number, penaltyMs: number])[] = [
    [[["a", denied, 3]], 2_000, 240 / Math.E],
    [[["a", denied, 4]], 9_999, 5_000],
    [[["a", denied, 4]], 10_000, 0],
    [
      [
        ["a", denied, 30],
        ["a", ok, 1],
      ],
      2_000,
      5_000 / Math.E,
    ],
  ];
  for (const [history, ageMs, expected] of cases) {
    const bed = after([["b", { elapsedMs: 30 }, 1], ...history]);
    bed.nowMs = ageMs;
    assert.equal(bed.stats("a").penaltyMs.toFixed(3), expected.toFixed(3), JSON.stringify(history));
  }
});
