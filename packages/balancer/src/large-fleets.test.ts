import assert from "node:assert/strict";
import { test } from "node:test";
import {
  boundedLoad,
  type Endpoint,
  leastRequest,
  maglev,
  peakEwma,
  pickFirst,
  random,
  ringHash,
  roundRobin,
  weightedRoundRobin,
} from "@pipit/balancer";
import { seeded, take, tally } from "../test/support/fixtures.ts";
import { PoolCore } from "./pool/pool.ts";

/** Endpoints whose ids are their positions in the list. */
function fleet(size: number, fieldsOf: (index: number) => Partial<Endpoint> = () => ({})): Endpoint[] {
  return Array.from({ length: size }, (_, index) => ({
    id: String(index),
    address: `host:${index}`,
    ...fieldsOf(index),
  }));
}

/** Wraps an `exclude` function, and counts its calls. */
function counting(isExcluded: (endpoint: Endpoint) => boolean) {
  const counter = { count: 0, exclude: (endpoint: Endpoint) => (counter.count++, isExcluded(endpoint)) };
  return counter;
}

for (const [name, weightOf] of Object.entries({ equal: () => 1, unequal: (index: number) => (index < 40 ? 500 : 1) })) {
  test(`weightedRoundRobin reaches the end of a long list that keeps changing, with ${name} weights`, () => {
    const balancer = weightedRoundRobin({ random: seeded(1) });
    const picks = Array.from({ length: 40 }, (_, generation) => {
      balancer.update(fleet(2_000, (index) => ({ weight: weightOf(index), generation: index === 0 ? generation : 0 })));
      return take(balancer, 100).map(Number);
    });
    const light = picks.flat().filter((index) => index >= 40);
    const share = light.filter((index) => index >= 1_200).length / light.length;
    assert.ok(share > 0.25 && share < 0.55, `the last 40 % got ${share}`);
  });
}

for (const policy of [random, leastRequest, peakEwma]) {
  test(`${policy.name} gives no endpoint the calls of its excluded neighbors`, () => {
    const balancer = policy({ random: seeded(2), now: () => 0 });
    balancer.update(fleet(150));
    const counts = Object.values(tally(take(balancer, 3_000, { exclude: ({ id }) => Number(id) >= 30 })));
    assert.equal(counts.length, 30);
    assert.ok(Math.max(...counts) < 150, `the busiest got ${Math.max(...counts)}, with a mean of 100`);
  });

  test(`${policy.name} shares the calls of excluded neighbors in a small list too`, () => {
    const balancer = policy({ random: seeded(2), now: () => 0 });
    balancer.update(fleet(9));
    const counts = tally(take(balancer, 2_000, { exclude: ({ id }) => Number(id) >= 2 }));
    assert.ok(Math.abs((counts["0"] ?? 0) - 1_000) < 80, JSON.stringify(counts));
  });

  for (const weight of [1, 2]) {
    test(`${policy.name} scans only if hardly any endpoint is eligible, and once, with one weight of ${weight}`, () => {
      const balancer = policy({ random: seeded(2), now: () => 0 });
      balancer.update(fleet(2_000, (index) => ({ weight: index === 0 ? weight : 1 })));
      const [most, all] = [counting(({ id }) => Number(id) >= 500), counting(() => true)];
      take(balancer, 1_000, most);
      assert.ok(most.count < 1_000 * 20, `${most.count} checks`);
      assert.equal(balancer.pick(all), undefined);
      assert.ok(all.count < 2_400, `${all.count} checks`);
    });
  }
}

for (const policy of [leastRequest, peakEwma]) {
  test(`${policy.name} applies slow start to a range of new endpoints while most others are excluded`, () => {
    const balancer = policy({ random: seeded(2), now: () => 0, slowStart: {} });
    balancer.update(fleet(135));
    balancer.update(fleet(150));
    const toNew = take(balancer, 2_000, { exclude: ({ id }) => Number(id) < 120 }).filter((id) => Number(id) >= 135);
    assert.ok(toNew.length < 300, `the new half got ${toNew.length} of 2,000 calls`);
  });
}

test("random applies slow start while most endpoints are excluded, and still ignores weights", () => {
  const balancer = random({ random: seeded(2), now: () => 0, slowStart: {} });
  balancer.update(fleet(146));
  balancer.update(fleet(156, (index) => ({ weight: index < 146 ? 1 : 1_000 })));
  const toNew = take(balancer, 2_000, { exclude: ({ id }) => Number(id) < 136 }).filter((id) => Number(id) >= 146);
  assert.ok(toNew.length < 300, `the new half got ${toNew.length} of 2,000 calls`);
});

const inThreeZones = fleet(4, (index) => ({ zone: "abcc".charAt(index) }));
const zone = { local: "a", clientShare: 0.1 };
const isLocal = (endpoint: Endpoint) => endpoint.zone === "a";

for (const policy of [roundRobin, maglev]) {
  test(`${policy.name} shares the calls of a lost zone among the others, by their capacity`, () => {
    const balancer = policy({ random: seeded(3), zone });
    balancer.update(inThreeZones);
    const counts = tally(take(balancer, 900, { exclude: isLocal }));
    for (const id of "123") assert.ok(Math.abs((counts[id] ?? 0) - 300) < 50, JSON.stringify(counts));
  });
}

for (const policy of [pickFirst, maglev]) {
  test(`${policy.name} keeps a key on one endpoint while the local zone is lost`, () => {
    const balancer = policy({ random: seeded(4), zone });
    balancer.update(inThreeZones);
    assert.equal(new Set(take(balancer, 50, { hashKey: "key", exclude: isLocal })).size, 1);
  });
}

test("a lost zone is searched once, and again when the caller's function is replaced", () => {
  const balancer = roundRobin({ random: seeded(5), zone });
  balancer.update(fleet(1_000, (index) => ({ zone: index < 500 ? "a" : "b" })));
  const lost = counting(isLocal);
  take(balancer, 100, { exclude: lost.exclude, unusable: lost.exclude });
  assert.equal(lost.count, 2 * 500 + 100);
  const unusable = (endpoint: Endpoint) => isLocal(endpoint) && endpoint.id !== "7";
  // A retry that has tried the only usable endpoint says nothing about the next call.
  take(balancer, 1, { exclude: isLocal, unusable });
  assert.deepEqual(take(balancer, 1, { exclude: unusable, unusable }), ["7"]);
});

for (const policy of [ringHash, boundedLoad, maglev]) {
  test(`${policy.name} does not walk its whole table if every endpoint is excluded`, () => {
    const balancer = policy();
    balancer.update(fleet(20));
    const all = counting(() => true);
    assert.equal(balancer.pick({ hashKey: "key", exclude: all.exclude }), undefined);
    assert.ok(all.count <= 60, `${all.count} checks`);
  });
}

test("boundedLoad does not walk its whole ring if only excluded endpoints are below the limit", () => {
  const balancer = boundedLoad();
  balancer.update(fleet(20));
  const half = counting(({ id }) => Number(id) < 10);
  for (let call = 0; call < 200; call++) assert.ok(balancer.pick({ hashKey: `key ${call}`, exclude: half.exclude }));
  assert.ok(half.count <= 200 * 60, `${half.count} checks`);
});

test("a pinned pick does not search a large list, and respects exclusion and draining", () => {
  const balancer = peakEwma();
  balancer.update(fleet(2_000, (index) => ({ state: index === 9 ? "draining" : "up" })));
  const others = counting(({ id }) => id !== "1500");
  assert.equal(balancer.pick({ pinnedId: "1500", exclude: others.exclude })?.endpoint.id, "1500");
  assert.equal(others.count, 1);
  assert.equal(balancer.pick({ pinnedId: "1500", exclude: () => true }), undefined);
  assert.equal(balancer.pick({ pinnedId: "9", exclude: ({ id }) => id !== "9" }), undefined);
});

test("a pool refuses an ejection beyond maxPercent without reading its list", () => {
  const pool = new PoolCore({ now: () => 0 });
  pool.update(fleet(20));
  assert.ok(pool.eject("0") && pool.eject("1"));
  pool.backends = new Proxy(pool.backends, { get: () => assert.fail("The list was read") });
  assert.equal(pool.eject("2"), false);
});
