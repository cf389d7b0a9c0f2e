import assert from "node:assert/strict";
import { test } from "node:test";
import { exceptionFor } from "./exceptions.ts";
import { scenarioOf } from "./scenario.ts";
import { describeDifference, run } from "./search.ts";

/** Searches the seeds from 1 to `count`, until one fails. `SEEDS=7,42` runs those instead, and prints them. */
export function testValues(count: number): void {
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  const seeds = chosen ?? Array.from({ length: count }, (_, index) => index + 1);

  test(`${seeds.length} seeds: a value arrives as over the native protocol, or it is refused`, async () => {
    const drawn = new Set<string>();
    const succeeded = new Set<string>();
    for (const seed of seeds) {
      const scenario = scenarioOf(seed);
      const { delivered, differences, report } = await run(scenario).catch((cause: unknown) => {
        throw new Error(`Seed ${seed}: the scenario has failed`, { cause });
      });
      if (chosen !== undefined) console.log(report());
      const failure = differences.find((difference) => exceptionFor(difference, scenario) === undefined);
      if (failure !== undefined) assert.fail(`Seed ${seed}: ${describeDifference(failure)}\n${report()}`);
      const { library, protocol, file, part } = scenario;
      for (const feature of [protocol, file].map((choice) => `${library} ${part}, ${choice}`)) {
        drawn.add(feature);
        if (delivered > 0) succeeded.add(feature);
      }
    }
    // A search whose calls are all refused would find nothing.
    if (chosen === undefined) assert.deepEqual(succeeded, drawn);
  });
}
