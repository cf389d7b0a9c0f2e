import assert from "node:assert/strict";
import { test } from "node:test";
import { createPool, type Endpoint, peakEwma, type PoolOptions, type Result } from "@pipit/balancer";
import { endpoints, seeded, take, tally, weighted } from "../../test/support/fixtures.ts";
import { Testbed } from "../../test/support/testbed.ts";

/** One endpoint, its clock, and a way to end calls to it. */
function setUp(options: PoolOptions = {}) {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1), ...options });
  balancer.update(endpoints(1));
  const end = (result: Result, elapsedMs: number) => balancer.pick()?.done({ result, elapsedMs });
  const stats = () => {
    const [first] = balancer.pool.stats();
    assert.ok(first !== undefined);
    return first;
  };
  return { clock, balancer, end, stats };
}

function near(actual: number | undefined, expected: number): void {
  assert.ok(actual !== undefined && Math.abs(actual - expected) < 1e-6 * expected, `${actual}, expected ${expected}`);
}

test("the first answer is the estimate, two slower ones in a row replace it, a faster one pulls it down with time", () => {
  const { clock, end, stats } = setUp();
  assert.equal(stats().latencyMs, undefined);
  end("ok", 20);
  near(stats().latencyMs, 20);
  clock.nowMs = 2_000;
  end("ok", 50);
  const decayed = 20 * Math.exp(-0.2);
  near(stats().latencyMs, decayed + 20 * (1 - Math.exp(-0.2)));
  end("ok", 60);
  near(stats().latencyMs, 50);
  end("ok", 30);
  near(stats().latencyMs, 50);
  clock.nowMs = 12_000;
  near(stats().latencyMs, 50 / Math.E);
  end("ok", 10);
  near(stats().latencyMs, 50 / Math.E + 10 * (1 - 1 / Math.E));
});

test("an answer far below the estimate replaces it: what made the endpoint slow is over", () => {
  const { end, stats } = setUp();
  for (const elapsedMs of [500, 500, 500]) end("ok", elapsedMs);
  near(stats().latencyMs, 500);
  end("ok", 20);
  near(stats().latencyMs, 20);
});

test("a cancelled attempt raises the estimate to the time it took, and never lowers it", () => {
  const { end, stats } = setUp();
  end("ok", 20);
  end("cancelled", 5);
  near(stats().latencyMs, 20);
  end("cancelled", 45);
  near(stats().latencyMs, 45);
});

test("lower bounds in a row double, until an answer comes", () => {
  const { clock, end, stats } = setUp();
  end("ok", 20);
  for (const expected of [45, 90, 180, 360]) {
    end("cancelled", 45);
    near(stats().latencyMs, expected);
  }
  for (let more = 0; more < 20; more += 1) end("cancelled", 45);
  near(stats().latencyMs, 5_000);
  clock.nowMs = 100_000;
  end("ok", 20);
  end("cancelled", 45);
  near(stats().latencyMs, 45);
});

test("failures set a penalty that doubles with the streak up to `penaltyMs`, decays fast, and does not change the estimate", () => {
  const { clock, end, stats } = setUp({ penaltyMs: 1_000 });
  for (let call = 0; call < 500; call += 1) end("ok", 10);
  const latencyMs = stats().latencyMs;
  for (const expected of [80, 160, 320, 640, 1_000, 1_000]) {
    end("failed", 0.5);
    const { penaltyMs } = stats();
    assert.ok(Math.abs(penaltyMs - expected) < expected * 1e-3, `${penaltyMs}, expected ${expected}`);
  }
  assert.equal(stats().latencyMs, latencyMs);
  assert.equal(stats().failureStreak, 6);
  clock.nowMs = 2_000;
  near(stats().penaltyMs, 1_000 / Math.E);
  end("ok", 10);
  assert.equal(stats().failureStreak, 0);
});

test("a refusal changes nothing but the count in flight", () => {
  const { end, stats } = setUp();
  end("ok", 20);
  const before = stats();
  end("refused", 5_000);
  assert.deepEqual(stats(), before);
});

test("an untimed attempt counts by its result, and is no sample of latency", () => {
  const { balancer, end, stats } = setUp();
  const untimed = (result: "ok" | "failed" | "cancelled"): void =>
    balancer.pick()?.done({ result, elapsedMs: 5_000, untimed: true });
  untimed("ok");
  untimed("cancelled");
  assert.equal(stats().latencyMs, undefined);
  end("ok", 20);
  for (const result of ["ok", "cancelled", "failed"] as const) untimed(result);
  near(stats().latencyMs, 20);
  assert.equal(stats().failureStreak, 1);
  assert.ok(stats().penaltyMs > 0 && stats().penaltyMs < 500, "the penalty is of what is typical, not of the connect");
  untimed("ok");
  assert.equal(stats().failureStreak, 0);
});

test("absurd times are clamped", () => {
  const { end, stats } = setUp();
  end("ok", Number.NaN);
  assert.equal(stats().latencyMs, 0);
  end("ok", -5);
  assert.equal(stats().latencyMs, 0);
  for (let call = 0; call < 2; call += 1) end("ok", Number.POSITIVE_INFINITY);
  near(stats().latencyMs, 3_600_000);
});

test("statistics survive an update, and begin anew with a new generation or after a removal", () => {
  let nowMs = 0;
  const pool = createPool({ now: () => nowMs });
  const balancer = peakEwma({ pool });
  const one: Endpoint = { id: "a", address: "a:1", generation: 1 };
  const latency = () => pool.stats()[0]?.latencyMs;
  balancer.update([one]);
  balancer.pick()?.done({ result: "ok", elapsedMs: 20 });
  balancer.update([{ ...one, weight: 3, state: "suspect" }, ...endpoints(3)]);
  near(latency(), 20);
  nowMs = 1;
  balancer.update([{ ...one, generation: 2 }]);
  assert.equal(latency(), undefined);
  balancer.pick()?.done({ result: "ok", elapsedMs: 30 });
  balancer.update([]);
  balancer.update([{ ...one, generation: 2 }]);
  assert.equal(latency(), undefined);
});

test("a new endpoint gets its share of a burst, and after that none until it has answered", () => {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1) });
  balancer.update(endpoints(2));
  for (let call = 0; call < 20; call += 1) balancer.pick()?.done({ result: "ok", elapsedMs: 10 });
  balancer.update([...endpoints(2), { id: "new", address: "new:1" }]);
  const picks = () => tally(Array.from({ length: 30 }, () => balancer.pick(clock)?.endpoint.id ?? "-"));
  assert.equal(picks()["new"], 10);
  clock.nowMs = 100;
  assert.equal(picks()["new"], undefined);
});

test("the endpoint that is faster gets the calls, and loses them as they pile up there", () => {
  const balancer = peakEwma({ now: () => 0, random: seeded(1) });
  balancer.update(endpoints(2));
  for (let call = 0; call < 20; call += 1) {
    const pick = balancer.pick();
    pick?.done({ result: "ok", elapsedMs: pick.endpoint.id === "e0" ? 10 : 40 });
  }
  const picks = Array.from({ length: 5 }, () => balancer.pick()?.endpoint.id ?? "-");
  assert.deepEqual(tally(picks), { e0: 4, e1: 1 });
});

test("options out of range are refused by name", () => {
  assert.throws(
    () => peakEwma({ decayMs: 0 }),
    new RangeError("Cannot create a balancer: decayMs is 0, expected a finite number ≥ 1"),
  );
  assert.throws(() => peakEwma({ penaltyMs: Number.NaN }), RangeError);
});

test("a shared pool takes its options from createPool, not from its balancers", () => {
  const pool = createPool();
  assert.throws(
    () => peakEwma({ pool, decayMs: 5 }),
    new TypeError("Cannot create a balancer: decayMs cannot be combined with pool; pass it to createPool()"),
  );
  const one = peakEwma({ pool });
  const other = peakEwma({ pool });
  one.update(endpoints(2));
  assert.equal(take(other, 3).includes("-"), false);
  one.update([]);
  assert.equal(other.pick(), undefined);
});

test("a cold first answer costs an endpoint none of its calls", () => {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1) });
  balancer.update(endpoints(2));
  const picks: string[] = [];
  let coldMs = 5;
  for (; clock.nowMs < 3_000; clock.nowMs += 10) {
    const pick = balancer.pick();
    assert.ok(pick !== undefined);
    const isCold = pick.endpoint.id === "e1" && coldMs > 0;
    pick.done({ result: "ok", elapsedMs: isCold ? coldMs : 0.2 + 0.1 * ((clock.nowMs / 10) % 2) });
    if (isCold) coldMs = 0;
    picks.push(pick.endpoint.id);
  }
  const { e1 = 0 } = tally(picks);
  assert.ok(e1 >= picks.length * 0.4, `${e1} of ${picks.length} calls`);
});

test("an endpoint that is truly slow gets about one of a thousand calls", () => {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1) });
  balancer.update(endpoints(2));
  let slow = 0;
  for (; clock.nowMs < 60_000; clock.nowMs += 10) {
    const pick = balancer.pick();
    const isSlow = pick?.endpoint.id === "e1";
    if (isSlow) slow += 1;
    pick?.done({ result: "ok", elapsedMs: isSlow ? 100 : 5 });
  }
  assert.ok(slow >= 2 && slow <= 9, `${slow} of 6,000 calls`);
});

/** Calls one after the other, each 5 ms, to two endpoints of 1 ms. Returns for how long e1 gets none after `spike` ended its call. */
function idleAfter(spike: { readonly result: Result; readonly elapsedMs: number }, count = 1): number {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1) });
  balancer.update(endpoints(2));
  let left = count;
  let sinceMs = 0;
  for (; clock.nowMs < 300_000; clock.nowMs += 5) {
    const pick = balancer.pick();
    const isTested = clock.nowMs > 20_000 && pick?.endpoint.id === "e1";
    if (isTested && left === 0) return clock.nowMs - sinceMs;
    pick?.done(isTested ? spike : { result: "ok", elapsedMs: 1 });
    if (!isTested) continue;
    left -= 1;
    sinceMs = clock.nowMs;
  }
  return Number.POSITIVE_INFINITY;
}

test("one slow answer, however slow, costs a fast endpoint nothing; after two in a row it misses a few calls", () => {
  for (const elapsedMs of [50, 500, 5_000]) {
    assert.ok(idleAfter({ result: "ok", elapsedMs }) <= 50);
    const idleMs = idleAfter({ result: "ok", elapsedMs }, 2);
    assert.ok(idleMs >= 40 && idleMs <= 100, `${idleMs} ms without calls after two answers of ${elapsedMs} ms`);
  }
});

test("a fast endpoint that has failed is tried again within one `decayMs`", () => {
  for (const [elapsedMs, count] of [
    [0.5, 1],
    [0.5, 10],
    [10_000, 1],
  ] as const) {
    const idleMs = idleAfter({ result: "failed", elapsedMs }, count);
    assert.ok(idleMs <= 10_100, `${idleMs} ms without calls after ${count} failures of ${elapsedMs} ms`);
  }
});

test("an endpoint whose first call is a stream that stays open gets its share of the other calls within ten seconds", () => {
  const clock = { nowMs: 0 };
  const balancer = peakEwma({ now: () => clock.nowMs, random: seeded(1) });
  balancer.update(endpoints(2));
  const stream = balancer.pick();
  const late: string[] = [];
  for (; clock.nowMs < 20_000; clock.nowMs += 10) {
    const picks = Array.from({ length: clock.nowMs < 1_000 ? 1 : 10 }, () => balancer.pick());
    if (clock.nowMs >= 10_000) late.push(...picks.map((pick) => pick?.endpoint.id ?? "-"));
    for (const pick of picks) pick?.done({ result: "ok", elapsedMs: 5 });
  }
  const count = tally(late)[stream?.endpoint.id ?? "-"] ?? 0;
  assert.ok(count >= late.length / 3, `${count} of ${late.length} calls`);
});

test("two responses that are only a little slower replace the estimate too", () => {
  const { end, stats } = setUp();
  for (const elapsedMs of [20, 20, 30, 30]) end("ok", elapsedMs);
  assert.equal(stats().latencyMs, 30);
});

test("an attempt without a response is a lower bound on latency only if it proves something", () => {
  const cases: readonly (readonly [
    measuredMs: number | undefined,
    result: Result,
    elapsedMs: number[],
    estimateMs: number | undefined,
  ])[] = [
    // Before the first response, the typical latency is 30 ms.
    [undefined, "cancelled", [29], undefined],
    [undefined, "cancelled", [30], 30],
    [undefined, "failed", [500], undefined],
    [5, "cancelled", [10, 10], 10],
    [45, "cancelled", [45, 45], 45],
    [5, "failed", [500], 500],
  ];
  for (const [measuredMs, result, times, expected] of cases) {
    const { end, stats } = setUp();
    if (measuredMs !== undefined) end("ok", measuredMs);
    for (const elapsedMs of times) end(result, elapsedMs);
    assert.equal(stats().latencyMs, expected, `${measuredMs} ms, then ${result} after ${times.join()} ms`);
  }
});

test("with `penaltyMs: 0`, a failure is a latency sample, and still counts in the streak", () => {
  const { end, stats } = setUp({ penaltyMs: 0 });
  end("ok", 100);
  end("failed", 2);
  end("failed", 2);
  const { latencyMs, penaltyMs, failureStreak } = stats();
  assert.deepEqual({ latencyMs, penaltyMs, failureStreak }, { latencyMs: 2, penaltyMs: 0, failureStreak: 2 });
});

test("an endpoint's latency and penalty are forgotten only if it has no unary call in flight", () => {
  for (const [isStream, expected] of [
    [true, [undefined, 0, 0]],
    [false, [100, 800, 1]],
  ] as const) {
    const bed = new Testbed(peakEwma, weighted(1));
    bed.measure({ a: 100 });
    bed.call("a", { result: "failed" });
    bed.open("a", 1, { isStream });
    for (const id of ["unknown", "a"]) bed.pool.forgetLatencyIfIdle?.(id);
    const { latencyMs, penaltyMs, failureStreak } = bed.stats("a");
    assert.deepEqual([latencyMs, penaltyMs, failureStreak], expected);
  }
});
