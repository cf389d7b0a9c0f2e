import assert from "node:assert/strict";
import { test } from "node:test";
import { random, weightedRandom } from "@pipit/balancer";
import { endpoints, lowest, seeded, take, tally, weighted, without } from "../../test/support/fixtures.ts";
import { Testbed } from "../../test/support/testbed.ts";

test("random picks by the draw", () => {
  const draws = [0, 0xffff_ffff, 0x4000_0000, 0x3fff_ffff];
  const balancer = random({ random: { u32: () => draws.shift() ?? 0 } });
  balancer.update(endpoints(4));
  assert.deepEqual(take(balancer, 4), ["e0", "e3", "e1", "e0"]);
});

test("random never gives what a request excludes", () => {
  const balancer = random({ random: seeded(3) });
  balancer.update(endpoints(4));
  const ids = take(balancer, 500, { exclude: ({ id }) => id === "e2" });
  assert.deepEqual(Object.keys(tally(ids)).sort(), ["e0", "e1", "e3"]);
  assert.equal(balancer.pick({ exclude: () => true }), undefined);
});

test("without endpoints there is nothing to pick", () => {
  const balancer = random({ random: lowest });
  assert.equal(balancer.pick(), undefined);
  balancer.update([]);
  assert.equal(balancer.pick(), undefined);
});

test("random finds the only endpoint that is not excluded, whatever it draws", () => {
  const bed = new Testbed(random, weighted(1, 1, 1));
  for (const draw of [0, 0.5, 0.9]) {
    const picks = ["bc", "ac", "ab"].map((ids) => bed.choose([draw], without(ids)));
    assert.deepEqual(picks, ["a", "b", "c"], `draw ${draw}`);
  }
});

test("weightedRandom draws once for each endpoint, and then draws among those that are not excluded", () => {
  const bed = new Testbed(weightedRandom, weighted(1, 1, 1));
  // A choice takes two draws: a column of the alias table, and a side of that column.
  const [a, c] = [
    [0, 0],
    [0.9, 0],
  ];
  assert.equal(bed.choose([...a, ...a, ...c], without("a")), "c");
  assert.equal(bed.choose([...a, ...a, ...a, 0.6], without("a")), "b");
  assert.equal(bed.choose([...a, ...a, ...a, 0.4], without("a")), "c");
});
