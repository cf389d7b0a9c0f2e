import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { round } from "../fuzz/datagrams.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

test("damaged datagrams harm neither end", async () => {
  await using _ = await captureWarnings(/has an idempotency key/);
  for (let seed = 1; seed <= 8; seed++) await round(seededRandom(seed));
});
