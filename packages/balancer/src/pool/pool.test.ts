import assert from "node:assert/strict";
import { test } from "node:test";
import { createPool, type Endpoint, peakEwma, rendezvous, roundRobin, weightedRoundRobin } from "@pipit/balancer";
import { endpoints, lettered, lowest, seeded, take, tally, without } from "../../test/support/fixtures.ts";

function withStates(...states: NonNullable<Endpoint["state"]>[]): Endpoint[] {
  return states.map((state, index) => ({ id: `${state}${index}`, address: `${index}:1`, state }));
}

test("up goes before suspect before stale, and draining never", () => {
  const balancer = roundRobin({ random: lowest });
  balancer.update(withStates("draining", "stale", "suspect", "up"));
  assert.deepEqual(take(balancer, 2), ["up3", "up3"]);
  balancer.update(withStates("draining", "stale", "suspect"));
  assert.deepEqual(take(balancer, 2), ["suspect2", "suspect2"]);
  balancer.update(withStates("draining", "stale"));
  assert.deepEqual(take(balancer, 2), ["stale1", "stale1"]);
  balancer.update(withStates("draining"));
  assert.equal(balancer.pick(), undefined);
});

test("a retry that excludes the best goes down the tiers, and the pick says which it came from", () => {
  const balancer = roundRobin({ random: lowest });
  balancer.update(withStates("draining", "stale", "suspect", "up"));
  const tried: string[] = [];
  for (;;) {
    const pick = balancer.pick({ exclude: ({ id }) => tried.includes(id) });
    if (pick === undefined) break;
    assert.equal(pick.tier, pick.endpoint.state);
    tried.push(pick.endpoint.id);
    pick.done({ result: "refused", elapsedMs: 1 });
  }
  assert.deepEqual(tried, ["up3", "suspect2", "stale1"]);
});

test("a pick of an endpoint that drains or left in the meantime does not count as one of a stale endpoint", () => {
  const balancer = roundRobin({ random: lowest });
  const [one, two] = withStates("up", "up") as [Endpoint, Endpoint];
  balancer.update([one, two]);
  const picks = [balancer.pick(), balancer.pick()];
  balancer.update([{ ...one, state: "draining" }]);
  assert.deepEqual(
    picks.map((pick) => pick?.tier),
    ["up", "up"],
  );
});

test("a removed endpoint is never picked once update has returned", () => {
  const balancer = roundRobin({ random: lowest });
  balancer.update(endpoints(10));
  take(balancer, 5);
  balancer.update(endpoints(10).slice(0, 3));
  assert.deepEqual(tally(take(balancer, 30)), { e0: 10, e1: 10, e2: 10 });
  balancer.update([]);
  assert.equal(balancer.pick(), undefined);
});

test("a pick hands back the object of the latest update", () => {
  const balancer = roundRobin<Endpoint & { socket: object }>({ random: lowest });
  const socket = {};
  balancer.update([{ id: "a", address: "a:1", socket: {} }]);
  balancer.update([{ id: "a", address: "a:1", socket }]);
  assert.equal(balancer.pick()?.endpoint.socket, socket);
});

test("done is right with many picks in flight on one endpoint, and harmless after its removal", () => {
  const balancer = roundRobin({ random: lowest });
  balancer.update(endpoints(1));
  const picks = Array.from({ length: 5 }, () => balancer.pick());
  balancer.update([]);
  for (const pick of picks) pick?.done({ result: "ok", elapsedMs: 1 });
  balancer.update(endpoints(1));
  assert.deepEqual(take(balancer, 1), ["e0"]);
});

test("update refuses a repeated id and an invalid weight, and then changes nothing", () => {
  const balancer = roundRobin({ random: lowest });
  balancer.update(endpoints(2));
  assert.throws(
    () => balancer.update([...endpoints(1), ...endpoints(1)]),
    new RangeError('Cannot update endpoints: id "e0" appears twice, expected unique ids'),
  );
  assert.throws(
    () => balancer.update([{ id: "x", address: "x:1", weight: -1 }]),
    new RangeError('Cannot update endpoints: weight of "x" is -1, expected a finite number ≥ 0'),
  );
  assert.throws(() => balancer.update([{ id: "x", address: "x:1", weight: Number.NaN }]), RangeError);
  assert.deepEqual(tally(take(balancer, 10)), { e0: 5, e1: 5 });
});

test("a burst of picks reads the clock once in a millisecond or so, and slow picks once in 64", () => {
  let nowMs = 0;
  let readings = 0;
  const now = (): number => (readings++, nowMs);
  const balancer = peakEwma({ now, random: seeded(1) });
  balancer.update(endpoints(10));
  const pick = (count: number, everyMs: number): number => {
    const before = readings;
    for (let picks = 0; picks < count; picks += 1) {
      balancer.pick();
      nowMs += everyMs;
    }
    return readings - before;
  };
  assert.ok(pick(1_000_000, 0.0001) < 140);
  pick(8_192, 1);
  assert.equal(pick(6_400, 1), 100);
});

test("after an update that changes one thing, a balancer picks as a new one would", () => {
  const local = { zone: "here" };
  const before = lettered(local, local, local, {});
  const changes: Readonly<Record<string, Endpoint[]>> = {
    state: lettered({ ...local, state: "draining" }, local, local, {}),
    weight: lettered({ ...local, weight: 3 }, local, local, {}),
    zone: lettered({}, local, local, {}),
    hashKey: lettered({ ...local, hashKey: "other" }, local, local, {}),
    id: lettered({ ...local, id: "z" }, local, local, {}),
    order: before.toReversed(),
  };
  for (const policy of [weightedRoundRobin, rendezvous]) {
    const picksAfter = (...lists: Endpoint[][]): string[] => {
      const balancer = policy({ random: lowest, zone: { local: "here" } });
      for (const list of lists) balancer.update(list);
      return Array.from({ length: 20 }, (_, key) => take(balancer, 1, { hashKey: `key ${key}` })).flat();
    };
    for (const [name, after] of Object.entries(changes)) {
      assert.deepEqual(picksAfter(before, after), picksAfter(after), `${policy.name}: ${name}`);
    }
  }
});

test("an update that changes nothing does not restart a policy's cycle", () => {
  const balancer = weightedRoundRobin({ random: lowest });
  const picks = Array.from({ length: 8 }, () => {
    balancer.update(lettered({ weight: 2, zone: "here", hashKey: "key" }, { state: "up" }, {}));
    return take(balancer, 1, without("z"));
  });
  assert.equal(picks.join(""), "abcaabca");
});

test("without outlier detection, only recent ejections lengthen the next", () => {
  let nowMs = 0;
  const pool = createPool({ now: () => nowMs });
  pool.update(["a", "b", "c"].map((id) => ({ id, address: "" })));
  const lengthsMs = [0, 31_000, 86_400_000].map((atMs) => {
    nowMs = atMs;
    pool.stats();
    pool.eject("a");
    return pool.stats()[0]?.ejection?.remainingMs;
  });
  assert.deepEqual(lengthsMs, [30_000, 60_000, 30_000]);
});
