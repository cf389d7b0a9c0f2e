import assert from "node:assert/strict";
import { test } from "node:test";
import { peakEwma, type PickRequest } from "@pipit/balancer";
import { endpoints, lettered, seeded, weighted } from "../../test/support/fixtures.ts";
import { pairDraws, Testbed } from "../../test/support/testbed.ts";

test("a retry does not return to the endpoint that it excludes, however much faster that one is", () => {
  const balancer = peakEwma({ now: () => 0, random: seeded(1) });
  balancer.update(endpoints(4));
  for (let call = 0; call < 200; call++) {
    const pick = balancer.pick();
    pick?.done({ result: "ok", elapsedMs: pick.endpoint.id === "e0" ? 1 : 100 });
  }
  for (let retry = 0; retry < 20; retry++) {
    const pick = balancer.pick({ exclude: ({ id }) => id === "e0" });
    assert.notEqual(pick?.endpoint.id, "e0");
    pick?.done({ result: "ok", elapsedMs: 100 });
    balancer.pick()?.done({ result: "ok", elapsedMs: 1 });
  }
});

/** The draws that sample a before b, and b before a, whether or not their weights are equal. */
const orders = [
  [0, 0, 0.5, 0],
  [0.5, 0, 0, 0],
] as const;

/** The winner between a and b in both orders of sampling, or "tie" if the first sampled wins each time. */
function winner(bed: Testbed, request?: PickRequest): string {
  const picks = orders.map((draws) => bed.choose(draws, request)).join("");
  return { aa: "a", bb: "b", ab: "tie" }[picks] ?? picks;
}

/** Endpoints a and b, measured at the given latencies. */
function pair(latenciesMs: Readonly<Record<string, number>>, weightOfA = 1): Testbed {
  const bed = new Testbed(peakEwma, weighted(weightOfA, 1));
  bed.measure(latenciesMs);
  return bed;
}

test("the cost is latency × (calls in flight + 1) ÷ weight, and latencies up to 2 × (the other + 1 ms) are equal", () => {
  const cases: readonly (readonly [bMs: number, weightOfA: number, openAtA: number, winner: string])[] = [
    [10, 1, 0, "tie"],
    [22, 1, 0, "tie"],
    [22.5, 1, 0, "a"],
    [4, 1, 0, "tie"],
    [3.9, 1, 0, "b"],
    [22, 1, 1, "b"],
    [40, 1, 2, "a"],
    [40, 1, 3, "tie"],
    [40, 1, 4, "b"],
    [10, 3, 1, "a"],
    [10, 3, 2, "tie"],
    [10, 3, 3, "b"],
  ];
  for (const [bMs, weightOfA, openAtA, expected] of cases) {
    const bed = pair({ a: 10, b: bMs }, weightOfA);
    if (openAtA > 0) bed.open("a", openAtA);
    assert.equal(winner(bed), expected, `b takes ${bMs} ms; a has weight ${weightOfA} and ${openAtA} calls`);
  }
});

test("an idle endpoint that was never tried wins against a measured one", () => {
  assert.equal(winner(pair({})), "tie");
  assert.equal(winner(pair({ a: 1 })), "b");
  const heavy = pair({ a: 10 }, 3);
  heavy.nowMs = 100;
  assert.equal(winner(heavy), "b");
});

test("until an endpoint responds, its latency is the age of its first call", () => {
  for (const [ageMs, expected] of [
    [5, "b"],
    [100, "a"],
  ] as const) {
    const bed = pair({ a: 10 });
    bed.open("a", 3);
    bed.nowMs = 1_000;
    bed.open("b");
    bed.nowMs += ageMs;
    bed.open("b");
    assert.equal(winner(bed), expected, `${ageMs} ms`);
  }
});

test("a single response decides nothing, unless a failure or a cancelled attempt confirms it", () => {
  for (const [fromA, fromB, then, expected] of [
    [1, 2, "refused", "tie"],
    [2, 1, "refused", "tie"],
    [2, 2, "refused", "a"],
    [1, 1, "failed", "a"],
    [2, 1, "cancelled", "a"],
  ] as const) {
    const bed = pair({});
    bed.call("a", { elapsedMs: 10 }, fromA);
    bed.call("b", { elapsedMs: 100 }, fromB);
    bed.call("b", { result: then, elapsedMs: 200 });
    assert.equal(winner(bed), expected, `${fromA} and ${fromB} responses, then ${then}`);
  }
});

test("open streams count against another stream, but not against a unary call", () => {
  const bed = pair({ a: 10, b: 10 });
  bed.open("a", 3, { isStream: true });
  assert.equal(winner(bed), "tie");
  assert.equal(winner(bed, { isStream: true }), "b");
});

test("the count of unary calls stays right as calls end, even if a caller drops `isStream`", () => {
  const cases: readonly (readonly [begun: string, ended: string, winner: string])[] = [
    ["stream unary", "stream", "b"],
    ["stream unary", "unary", "tie"],
    ["stream", "unary", "tie"],
    ["unary", "stream", "tie"],
  ];
  for (const [begun, ended, expected] of cases) {
    const bed = pair({ a: 10, b: 10 });
    const [pick] = begun.split(" ").map((kind) => bed.open("a", 1, { isStream: kind === "stream" }));
    pick?.done({ result: "refused", elapsedMs: 0, isStream: ended === "stream" });
    assert.equal(winner(bed), expected, `begun: ${begun}; ended: ${ended}`);
  }
});

test("reported calls in flight multiply the cost by the square root of their ratio to the average, from 1 to 4", () => {
  const cases: readonly (readonly [fromA: number[], thenFromB: number[], openAtB: number, winner: string])[] = [
    // The average moves by a sixteenth of each report: √((4 + 1) ÷ (0.25 + 1)) = 2.
    [[4], [], 0, "b"],
    [[4], [], 1, "tie"],
    [[1_000], Array<number>(32).fill(0), 1, "b"],
    [[1_000], Array<number>(64).fill(0), 3, "tie"],
    [[160, 0], [], 0, "tie"],
    // The average is 3.8 after the first of these, and 4.7 after the second.
    [[64, 0, 4], [], 0, "b"],
    [[80, 0, 4], [], 0, "tie"],
  ];
  for (const [fromA, thenFromB, openAtB, expected] of cases) {
    const bed = pair({ a: 10, b: 10 });
    for (const inFlight of fromA) bed.call("a", { load: { inFlight } });
    for (const inFlight of thenFromB) bed.call("b", { load: { inFlight } });
    if (openAtB > 0) bed.open("b", openAtB);
    assert.equal(winner(bed), expected, `a reports ${fromA.join()}; b has ${openAtB} calls`);
  }
});

test("the client's own streams do not count in the load that a server reports", () => {
  const bed = pair({ a: 10, b: 10 });
  bed.open("a", 4, { isStream: true });
  bed.call("a", { load: { inFlight: 4 } });
  assert.equal(winner(bed), "tie");
});

test("a reported value counts for 10 s, or until the server reports a new one", () => {
  for (const field of ["eventLoopDelayMs", "inFlight"]) {
    for (const [next, ageMs, expected] of [
      [{}, 9_999, "b"],
      [{}, 10_000, "tie"],
      [{ [field]: 0 }, 0, "tie"],
    ] as const) {
      const bed = pair({ a: 10, b: 10 });
      bed.nowMs = 5_000;
      for (const load of [{ [field]: 100 }, next]) bed.call("a", { result: "refused", load });
      bed.nowMs += ageMs;
      assert.equal(winner(bed), expected, `${field}, then ${JSON.stringify(next)}, after ${ageMs} ms`);
    }
  }
});

/** How many picks in a row b loses, up to 5,000. */
function lostPicks(bed: Testbed, draws: readonly number[] = []): number {
  let lost = 0;
  while (lost < 5_000 && bed.choose(draws) !== "b") lost += 1;
  return lost;
}

test("a slow endpoint is probed after it has lost 8 picks, then 64, 512, and 4,096 at most", () => {
  for (const draws of orders) {
    const bed = pair({ a: 1, b: 100 });
    assert.deepEqual(
      Array.from({ length: 5 }, () => lostPicks(bed, draws)),
      [8, 64, 512, 4_096, 4_096],
    );
  }
});

test("a response that is not far slower than the pool's typical one resets the probe interval", () => {
  for (const [typicalMs, expected] of [
    [10, 64],
    [60, 8],
    [1_000, 8],
  ] as const) {
    const bed = new Testbed(peakEwma, lettered({}, {}, { state: "suspect" }));
    bed.measure({ a: 1, b: 100 });
    assert.equal(lostPicks(bed), 8);
    bed.call("c", { elapsedMs: typicalMs }, 100);
    bed.call("b", { elapsedMs: 100 });
    assert.equal(lostPicks(bed), expected, `typical: ${typicalMs} ms`);
  }
});

test("a slow endpoint that has failed is not probed until its penalty ends, after `decayMs`", () => {
  const bed = pair({ a: 1, b: 100 });
  bed.nowMs = 500;
  bed.call("b", { result: "failed" });
  bed.nowMs = 10_499;
  assert.equal(lostPicks(bed), 5_000);
  bed.nowMs = 10_500;
  assert.equal(lostPicks(bed), 8);
});

/** Five endpoints. By default a and b are near, c and d are far, and e was never tried. a has won the last pick. */
function five(latenciesMs: Readonly<Record<string, number>> = {}): Testbed {
  const bed = new Testbed(peakEwma, weighted(1, 1, 1, 1, 1));
  bed.measure({ a: 1, b: 1, c: 100, d: 100, ...latenciesMs });
  assert.equal(bed.choose(pairDraws("ab", 5)), "a");
  return bed;
}

/** Offers the policy these pairs to sample, and returns its pick with the number of pairs that it used. */
function sample(bed: Testbed, pairs: string): [id: string, pairs: number] {
  const draws = pairDraws(pairs, bed.pool.stats().length);
  const id = bed.choose(draws);
  return [id, (draws.length - bed.draws.length) / 2];
}

test("while the winner is far slower than the previous one, up to four pairs are sampled, and then the previous", () => {
  assert.deepEqual(sample(five(), "bc cd"), ["b", 1]);
  assert.deepEqual(sample(five(), "cd bc cd"), ["b", 2]);
  assert.deepEqual(sample(five(), "cd cd cd bc cd"), ["b", 4]);
  assert.deepEqual(sample(five(), "cd cd cd cd bc"), ["a", 4]);
});

test("further pairs and the previous winner replace the winner only if they cost less", () => {
  const bed = five();
  bed.open("a", 200);
  assert.deepEqual(sample(bed, "cd dc dc dc bc"), ["c", 4]);
  // c has won by its cost, not as a probe, so its next probe is still due after 8 lost picks.
  const picks = Array.from({ length: 9 }, () => sample(bed, "bc")[0]);
  assert.equal(picks.join(""), "bbbbbbbbc");
});

test("no further pair is sampled for a winner that is similar, faster or untried, or among two endpoints", () => {
  assert.deepEqual(sample(five({ c: 4 }), "cd bd"), ["c", 1]);
  assert.deepEqual(sample(five({ c: 4.5 }), "cd bd"), ["b", 2]);
  assert.deepEqual(sample(five({ a: 100, b: 100, c: 1 }), "cd bd"), ["c", 1]);
  assert.deepEqual(sample(five(), "ec bd"), ["e", 1]);
  const two = pair({ a: 1, b: 100 });
  assert.equal(two.choose(), "a");
  two.open("a", 200);
  assert.deepEqual(sample(two, "ab ab"), ["b", 1]);
});

test("an untried winner does not replace the previous winner as the standard", () => {
  const bed = five();
  assert.deepEqual(sample(bed, "ec"), ["e", 1]);
  assert.deepEqual(sample(bed, "cd cd cd cd"), ["a", 4]);
});

test("failures count in the comparison with the previous winner", () => {
  const cases: readonly (readonly [farMs: number, failed: string, recovered: string, expected: [string, number]])[] = [
    [1, "cd", "", ["b", 2]],
    [100, "a", "", ["c", 1]],
    [100, "a", "a", ["b", 2]],
    [1, "cda", "a", ["c", 1]],
  ];
  for (const [farMs, failed, recovered, expected] of cases) {
    const bed = five({ c: farMs, d: farMs });
    for (const id of failed) bed.call(id, { result: "failed", elapsedMs: 1 });
    for (const id of recovered) bed.call(id, { elapsedMs: 1 });
    assert.deepEqual(sample(bed, "cd bd"), expected, `${farMs} ms; failed: ${failed}; recovered: ${recovered}`);
  }
});

test("one quick response shows that an endpoint is near, until the next window of 128 responses ends", () => {
  for (const [responses, expected] of [
    [4, "c"],
    [255, "c"],
    [256, "b"],
  ] as const) {
    const bed = five();
    bed.call("c", { elapsedMs: 1 });
    bed.call("c", { elapsedMs: 100 }, responses - 3);
    bed.open("c");
    bed.open("d", 200);
    assert.equal(sample(bed, "cd bd")[0], expected, `${responses} responses`);
  }
});

test("a probe that is due is sent, whichever pair it comes from", () => {
  for (const [latenciesMs, pairs, expected] of [
    [{}, "ac bd", ["c", 1]],
    [{ e: 100 }, "de ac bd", ["c", 2]],
    // c loses its ninth pick to e, the winner of the second pair.
    [{}, "cd eb bd", ["c", 2]],
  ] as const) {
    const bed = five(latenciesMs);
    for (let lost = 0; lost < 8; lost += 1) assert.deepEqual(sample(bed, "ac"), ["a", 1]);
    assert.deepEqual(sample(bed, pairs), expected);
  }
});
