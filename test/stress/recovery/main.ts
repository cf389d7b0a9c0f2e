// `npm run recovery -w test -- [--seed 1] [--count 300]` runs the search of simulation.ts, and prints every seed that fails.
// `npm run recovery -w test -- --replay SCENARIO` prints the history of a seed, or of the JSON that a failure has shrunk to.
import { parseArgs } from "node:util";
import { scenarioOf } from "./draw.ts";
import { unexcused } from "./exceptions.ts";
import type { Scenario } from "./scenario.ts";
import { Search } from "./search.ts";
import { simulate } from "./simulation.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    count: { type: "string", default: "300" },
    replay: { type: "string" },
  },
});
if (values.replay === undefined) await searchSeeds(Number(values.seed), Number(values.count));
else await replay(JSON.parse(values.replay) as Scenario | number);

async function searchSeeds(first: number, count: number): Promise<void> {
  if (!(count >= 1)) throw new RangeError(`Option --count: expected at least 1, got ${values.count}`);
  // A scenario makes dozens of errors, whose stacks cost time. A replay has them.
  Error.stackTraceLimit = 0;
  const search = new Search();
  const last = first + count - 1;
  for (let seed = first; seed <= last; seed++) {
    const report = await search.run(seed);
    if (report !== undefined) {
      console.log(report);
      process.exitCode = 1;
    }
    if (seed % 1000 === 0 || seed === last) {
      const { user, system } = process.cpuUsage();
      console.log(`Seeds ${first} to ${seed} took ${Math.round((user + system) / 1e6)} s of CPU time`);
    }
  }
  console.log(search.describeExcused().join("\n"));
}

async function replay(chosen: Scenario | number): Promise<void> {
  const scenario = typeof chosen === "number" ? scenarioOf(chosen) : chosen;
  const history = await simulate(scenario);
  console.log([JSON.stringify(scenario), ...history.lines].join("\n"));
  if (unexcused(history, scenario).length > 0) process.exitCode = 1;
}
