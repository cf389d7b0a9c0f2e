// The search of real-calls.long.test.ts, with more seeds. PIPIT_SEED sets the first one.
import { test } from "node:test";
import { assertSearch } from "./assert-search.ts";
import { assertHandwrittenSearch } from "./handwritten/search.ts";

const firstSeed = Number(process.env["PIPIT_SEED"] ?? 1);

test("in 5,000 seeds, no edit that passes the check fails a call or changes a value", async (t) => {
  await assertSearch(t, firstSeed, 5000);
});

test("in 2,000 seeds of handwritten files, exports keep every number, and the check misses no harm", async (t) => {
  await assertHandwrittenSearch(t, firstSeed, 2000);
});
