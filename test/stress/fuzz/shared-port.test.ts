import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { sampleSize } from "../../../tooling/sample.ts";
import { round } from "./shared-port.ts";

// Fixed seeds. `npm run fuzz -- --only shared-port` tries others.
test("no damaged message to any method of a shared port ends the process or leaks a slot", async () => {
  for (let seed = 1; seed <= sampleSize(20); seed++) await round(seededRandom(seed));
});
