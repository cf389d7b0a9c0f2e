import assert from "node:assert/strict";
import { test } from "node:test";
import { exceptions } from "./exceptions.ts";
import { scenarioOf } from "./scenario.ts";
import { simulate } from "./simulation.ts";
import { verdictOf } from "./verdict.ts";

/** Searches the seeds from `first` to `last`, until one fails. `SEEDS=7,42` runs those instead, and prints them. */
export function testExactlyOnce(first: number, last: number): void {
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  const seeds = chosen ?? Array.from({ length: last - first + 1 }, (_, index) => first + index);
  // A scenario makes dozens of errors, whose stacks cost time and say nothing.
  if (chosen === undefined) Error.stackTraceLimit = 0;

  test(`seeds ${chosen?.join() ?? `${first} to ${last}`}: an order takes effect once, unless the manual warns`, async (t) => {
    const excusedSeeds = new Map(exceptions.map((exception) => [exception, new Set<number>()]));
    for (const seed of seeds) {
      const scenario = scenarioOf(seed);
      const history = await simulate(scenario).catch((cause: unknown) => {
        throw new Error(`Seed ${seed}: the simulation has failed`, { cause });
      });
      if (chosen !== undefined) console.log([JSON.stringify(scenario), ...history.lines].join("\n"));
      const { failures, admittedBy } = verdictOf(scenario, history);
      if (failures.length > 0)
        assert.fail(
          [`Seed ${seed}: ${failures.join("; ")}`, JSON.stringify(scenario.system), ...history.lines].join("\n"),
        );
      for (const exception of admittedBy) excusedSeeds.get(exception)?.add(seed);
    }
    for (const [{ name, page }, excused] of excusedSeeds) {
      t.diagnostic(`${excused.size} of ${seeds.length} histories (SEEDS=${[...excused].slice(0, 3).join()}): ${name}`);
      // Either the search has become blind, or the manual can drop a warning.
      if (chosen === undefined) assert.ok(excused.size > 0, `No seed shows that ${name} (${page})`);
    }
  });
}
