import assert from "node:assert/strict";
import { test } from "node:test";
import { boundedLoad, createPool, type Pick, type PickRequest, type Pool, ringHash } from "@pipit/balancer";
import { answer, seeded, take, weighted, without } from "../../test/support/fixtures.ts";

const weights = [1, 2, 4, 1, 1, 0];

/** The `up` endpoints that hold less than `factor` times their share of the calls, counting a new call, rounded up. */
function idsWithRoom(pool: Pool, factor: number): string[] {
  const up = pool
    .stats()
    .map((stats, index) => ({ ...stats, weight: weights[index] ?? 0 }))
    .filter(({ tier }) => tier === "up");
  const calls = up.reduce((sum, { inFlight }) => sum + inFlight, 1);
  const boundPerWeight = (factor * calls) / up.reduce((sum, { weight }) => sum + weight, 0);
  return up.filter(({ weight, inFlight }) => inFlight < Math.ceil(boundPerWeight * weight)).map(({ id }) => id);
}

test("a call goes to the first endpoint on the ring that is below its bound, or to the first if all are full", () => {
  const random = seeded(1);
  const pool = createPool({ now: () => 0 });
  // Few points, so that many picks pass the end of the ring. Two balancers, because each must count the other's calls.
  const options = { pool, pointsPerWeight: 2 };
  const ring = ringHash(options);
  const balancers = [1.25, 2].map((factor) => ({ factor, balancer: boundedLoad({ ...options, factor }) }));
  pool.update(weighted(...weights));
  const open: (Pick | undefined)[] = [];
  for (let round = 0; round < 400; round += 1) {
    if (round % 100 === 50) pool.eject("e");
    if (round % 100 === 99) pool.restore("e");
    for (const { factor, balancer } of balancers) {
      const hashKey = `key ${random.u32() % 2 === 0 ? 0 : random.u32() % 50}`;
      const excluded = ["", "", "c", "abc", "bcde"][random.u32() % 5] ?? "";
      // The oracle is a plain ring that skips the full endpoints, unless only full ones are left.
      const withRoom = idsWithRoom(pool, factor).filter((id) => !excluded.includes(id));
      const request: PickRequest =
        withRoom.length > 0 ? { exclude: ({ id }) => !withRoom.includes(id) } : without(excluded);
      const [expected] = take(ring, 1, { hashKey, ...request });
      const pick = balancer.pick({ hashKey, ...without(excluded) });
      assert.equal(pick?.endpoint.id, expected, `round ${round}, factor ${factor}`);
      open.push(pick);
      if (open.length > 20) answer(open.splice(random.u32() % open.length, 1)[0]);
    }
  }
});
