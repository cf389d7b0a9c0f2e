import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { sampleSize } from "../../../../tooling/sample.ts";
import { round } from "../../fuzz/stack.ts";

/** Seeds with which `fuzz/stack.ts` has found bugs. */
const seedsWithFindings = [1, 3, 16, 21, 67, 1001, 5012, 9012, 9014, 9100, 9320];

test("with random faults, calls of all kinds end as their errors say, and leave nothing open", async () => {
  const seeds = [...seedsWithFindings, ...Array.from({ length: 30 }, (_, index) => 100 + index)];
  for (const seed of seeds.slice(0, sampleSize(seeds.length))) {
    await round(seededRandom(seed)).catch((error: unknown) => {
      throw new Error(`Seed ${seed}: npm run fuzz -- --only stack --seconds 1 --seed ${seed}`, { cause: error });
    });
  }
});
