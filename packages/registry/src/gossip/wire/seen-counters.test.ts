import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { SeenCounters } from "./seen-counters.ts";

test("a counter is accepted exactly if it is new, and at most 64 higher ones were accepted", () => {
  const random = seededRandom(1);
  for (const spread of [10, 100, 1_000]) {
    const seen = new SeenCounters();
    seen.anchor();
    const accepted: number[] = [];
    for (let i = 0; i < 1_000; i++) {
      const counter = i + (random.u32() % spread);
      const isWanted = !accepted.includes(counter) && accepted.filter((other) => other > counter).length <= 64;
      assert.equal(seen.accept(counter), isWanted);
      if (isWanted) accepted.push(counter);
    }
  }
});
