import assert from "node:assert/strict";
import { test } from "node:test";
import { CollapseDetector } from "./collapse-detector.ts";

/** A collapse of a method whose callers have a timeout of 1 s. */
const collapse = {
  /** Handlers end at this interval. The first takes `firstMs`, and the others `laterMs`. */
  handlers: 40,
  everyMs: 25,
  firstMs: 250,
  laterMs: 900,
  /** The duration of the last handler, and the pause before it. */
  lastMs: undefined as number | undefined,
  pauseMs: undefined as number | undefined,
  wereInTime: true,
  /** In the period that follows, calls time out or succeed. */
  periodMs: 500,
  timeouts: 200,
  successes: 0,
};

type Incident = typeof collapse;

function play(changes: Partial<Incident>) {
  const {
    handlers,
    everyMs,
    firstMs,
    laterMs,
    lastMs = laterMs,
    pauseMs = everyMs,
    ...rest
  } = { ...collapse, ...changes };
  const totals = { inTime: 0, late: 7 };
  const detector = new CollapseDetector(totals);
  let nowMs = 5000;
  for (let count = 1; count <= handlers; count++) {
    nowMs += count === handlers ? pauseMs : everyMs;
    totals[rest.wereInTime ? "inTime" : "late"]++;
    detector.completed(nowMs, count === 1 ? firstMs : count === handlers ? lastMs : laterMs, 1000);
  }
  function period({
    periodMs,
    timeouts,
    successes,
  }: Pick<Incident, "periodMs" | "timeouts" | "successes">): number | undefined {
    for (let count = 1; count < timeouts; count++) detector.expired(nowMs);
    totals.inTime += successes;
    return detector.expired((nowMs += periodMs));
  }
  return { detector, period, capacity: period(rest) };
}

const backlog = { firstMs: 1400, laterMs: 1260 };

// Each rule has an incident that just counts as a collapse, and the change that makes it harmless.
const rules: [name: string, detected: Partial<Incident>, change: Partial<Incident>][] = [
  ["12 slow handlers in a row", { handlers: 12 }, { handlers: 11 }],
  ["handlers that take a quarter of the timeout", { handlers: 12 }, { firstMs: 249 }],
  ["slow handlers for a quarter of the timeout", { handlers: 21, everyMs: 12.5 }, { everyMs: 12.4 }],
  ["durations that reach 60 % of the timeout", { laterMs: 605 }, { laterMs: 595 }],
  ["durations that stay up for several handlers", { handlers: 12, laterMs: 620 }, { laterMs: 612 }],
  ["durations that grow by a quarter of the timeout", { firstMs: 645 }, { firstMs: 655 }],
  ["over 1.25 timeouts of backlog, if the queue does not grow", backlog, { laterMs: 1240 }],
  ["such a backlog to shrink by a tenth of the timeout", { ...backlog, laterMs: 1295 }, { laterMs: 1305 }],
  ["the method with such a backlog to have been in time", backlog, { wereInTime: false }],
  ["no handler that is much shorter than the others", { lastMs: 705 }, { lastMs: 695 }],
  ["no pause of more than the timeout between handlers", { pauseMs: 1000 }, { pauseMs: 1001 }],
  ["no pause of more than the timeout after them", { periodMs: 1000 }, { periodMs: 1001 }],
  ["timeouts for a quarter of the timeout", { periodMs: 250 }, { periodMs: 249 }],
  ["a period in which 6 calls should have succeeded", { everyMs: 50, periodMs: 301 }, { periodMs: 299 }],
  ["a loss that is no chance", { successes: 11 }, { successes: 12 }],
  ["a loss of 30 %", { handlers: 201, everyMs: 2.5, successes: 139 }, { successes: 141 }],
  ["timeouts of more than half of the expected calls", { timeouts: 11 }, { timeouts: 10 }],
];
for (const [name, detected, change] of rules) {
  test(`a collapse needs ${name}`, () => {
    assert.notEqual(play(detected).capacity, undefined);
    assert.equal(play({ ...detected, ...change }).capacity, undefined);
  });
}

test("the capacity is the rate at which handlers ended while the queue grew", () => {
  assert.equal(play({}).capacity, 1 / collapse.everyMs);
});

test("a healthy period does not hide a collapse in the next one, and a reset forgets the queue", () => {
  assert.notEqual(play({ successes: 100 }).period(collapse), undefined);
  const { detector, period } = play({});
  detector.reset();
  assert.equal(period(collapse), undefined);
});

test("a call with little time left lowers the callers' assumed timeout by only 5 %", () => {
  const detector = new CollapseDetector({ inTime: 0, late: 0 });
  const timeouts = [1000, 100, 2000].map((timeoutMs) => (detector.completed(0, 500, timeoutMs), detector.timeoutMs));
  assert.deepEqual(timeouts, [1000, 950, 2000]);
});
