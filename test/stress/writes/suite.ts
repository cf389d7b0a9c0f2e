import assert from "node:assert/strict";
import { test } from "node:test";
import { failuresOf, isUpload } from "./checks.ts";
import { scenarioOf } from "./scenario.ts";
import { simulate } from "./simulation.ts";

/** Searches the seeds from 1 to `count`, until one fails. `SEEDS=7,42` runs those instead, and prints them. */
export function testWrites(count: number): void {
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  const seeds = chosen ?? Array.from({ length: count }, (_, index) => index + 1);
  // A scenario makes dozens of errors, whose stacks cost time and say nothing.
  if (chosen === undefined) Error.stackTraceLimit = 0;

  test(`${seeds.length} seeds: a once handler runs once, an upload arrives whole, and handled: "no" is true`, async () => {
    const succeeded = new Set<string>();
    const drawn = new Set<string>();
    for (const seed of seeds) {
      const scenario = scenarioOf(seed);
      const environment = await simulate(scenario).catch((cause: unknown) => {
        throw new Error(`Seed ${seed}: the simulation has failed`, { cause });
      });
      const report = [JSON.stringify({ ...scenario, writes: undefined }), ...environment.lines].join("\n");
      if (chosen !== undefined) console.log(report);
      const failures = failuresOf(environment);
      if (failures.length > 0) assert.fail(`Seed ${seed}: ${failures.join("; ")}\n${report}`);
      for (const call of environment.calls) {
        const { method, source, strategy } = call.write;
        const hasSucceeded = call.result !== undefined && "reply" in call.result && call.runs.length > 0;
        for (const feature of [
          scenario.protocol,
          ...scenario.interceptors,
          method,
          isUpload(call) ? source : strategy,
        ]) {
          drawn.add(feature);
          if (hasSucceeded) succeeded.add(feature);
        }
      }
    }
    // A search whose calls all fail would find nothing.
    if (chosen === undefined) assert.deepEqual(succeeded, drawn);
  });
}
