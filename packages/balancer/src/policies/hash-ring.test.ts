import assert from "node:assert/strict";
import { test } from "node:test";
import { hash64 } from "../../test/support/hash64.ts";
import { endpoints, seeded, take } from "../../test/support/fixtures.ts";
import { Testbed } from "../../test/support/testbed.ts";
import { boundedLoad } from "./bounded-load.ts";
import type { Endpoint } from "../contract.ts";
import { pointCounts } from "./hash-ring.ts";
import { ringHash } from "./ring-hash.ts";

test("points follow the weights, whatever their unit", () => {
  const cases: readonly (readonly [weights: number[], points: number[]])[] = [
    [[], []],
    [[1], [160]],
    [
      [1, 1, 0.5],
      [160, 160, 80],
    ],
    [
      [6, 1, 0.001],
      [960, 160, 1],
    ],
    [
      [50, 100],
      [427, 853],
    ],
    [
      [0.01, 0.02],
      [27, 53],
    ],
    [
      [Number.MAX_VALUE, Number.MAX_VALUE],
      [640, 640],
    ],
    [
      [Number.MIN_VALUE, Number.MIN_VALUE],
      [1, 1],
    ],
  ];
  for (const [weights, points] of cases) assert.deepEqual(pointCounts(weights, 160), points, weights.join());
});

test("a ring has 65,536 points at most, and one more for each endpoint that would have none", () => {
  const random = seeded(1);
  for (const count of [1, 10, 1_000, 50_000])
    for (const pointsPerWeight of [1e-300, 1, 160, 1e6, Number.MAX_VALUE])
      for (const largest of [1, 1e3, Number.MAX_VALUE]) {
        const weights = Array.from({ length: count }, () => (random.u32() / 2 ** 32) ** 9 * largest + 1e-9);
        const points = pointCounts(weights, pointsPerWeight);
        const sum = points.reduce((total, each) => total + each, 0);
        assert.ok(sum <= 65_536 + count, `${count} ${pointsPerWeight} ${largest}: ${sum}`);
        assert.ok(points.every((each) => each >= 1));
      }
});

test("a position belongs to the first point at or after it whose endpoint is not excluded, around the ring", () => {
  // The extra endpoint has a point in the last 1/65,536 of the ring, where the lookup table ends.
  for (const list of [endpoints(3), [...endpoints(9), { id: "last296", address: "last:1" }]]) {
    const points = list
      .flatMap(({ id }) => Array.from({ length: 160 }, (_, seed) => ({ id, at: Number(hash64(id, seed) >> 32n) })))
      .sort((one, other) => one.at - other.at);
    // A call without a key takes its position from the first draw.
    const beds = [ringHash, boundedLoad].map((policy) => new Testbed(policy, list));
    for (const [index, { id, at }] of points.entries()) {
      const next = points[index + 1] ?? points[0];
      const nextOther =
        points.find((point) => point.at > at && point.id !== id) ?? points.find((point) => point.id !== id);
      for (const bed of beds) {
        assert.equal(bed.choose([at / 2 ** 32]), id);
        assert.equal(bed.choose([(at + 1) / 2 ** 32]), next?.id);
        assert.equal(bed.choose([at / 2 ** 32], { exclude: (endpoint) => endpoint.id === id }), nextOther?.id);
      }
    }
  }
});

for (const [name, policy] of Object.entries({ ringHash, boundedLoad }))
  for (const weight of [0.01, 1, 1_000]) {
    test(`${name}: few keys move between others when an endpoint changes, with weights about ${weight}`, () => {
      const balancer = policy();
      const owners = (fleet: readonly Endpoint[]): (string | undefined)[] => {
        balancer.update(fleet);
        return Array.from({ length: 20_000 }, (_, key) => take(balancer, 1, { hashKey: `key ${key}` })[0]);
      };
      const fleet = endpoints(50).map((each, index) => ({ ...each, weight: weight * (1 + (index % 3)) }));
      const before = owners(fleet);
      assert.equal(new Set(before).size, fleet.length);
      const changed = { ...fleet[4], id: "e4", address: "e4:1" };
      for (const after of [
        owners(fleet.filter(({ id }) => id !== "e4")),
        owners(fleet.map((each) => (each.id === "e4" ? { ...changed, weight: weight * 6 } : each))),
      ]) {
        const moved = before.filter((id, key) => id !== after[key] && id !== "e4" && after[key] !== "e4").length;
        assert.ok(moved <= (weight === 1 ? 0 : 0.05 * before.length), `${moved} of ${before.length}`);
      }
    });
  }
