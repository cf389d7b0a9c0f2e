import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { sampleSize } from "../../../tooling/sample.ts";
import { round } from "./stack.ts";

test("with random faults, calls of all kinds end as their errors say, and leave nothing open", async () => {
  for (let seed = 1; seed <= sampleSize(40); seed++) {
    await round(seededRandom(seed)).catch((error: unknown) => {
      throw new Error(`Seed ${seed}: npm run fuzz -- --only stack --seconds 1 --seed ${seed}`, { cause: error });
    });
  }
});
