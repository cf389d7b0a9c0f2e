import assert from "node:assert/strict";
import { test } from "node:test";
import { Search } from "./search.ts";

/** Searches the seeds from 1 to `count`, and then `moreSeeds`, until one fails. */
export function testRecovery(count: number, moreSeeds: readonly number[] = []): void {
  const seeds = [...Array.from({ length: count }, (_, index) => index + 1), ...moreSeeds];
  // A scenario makes dozens of errors, whose stacks cost time. A replay has them.
  Error.stackTraceLimit = 0;

  test(`${seeds.length} seeds: once its faults have ended, a system works like a fresh one`, async (t) => {
    const search = new Search();
    for (const seed of seeds) {
      const report = await search.run(seed);
      if (report !== undefined) assert.fail(report);
    }
    for (const line of search.describeExcused()) t.diagnostic(line);
  });
}
