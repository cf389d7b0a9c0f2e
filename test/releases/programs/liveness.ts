// Runs the liveness simulation over the native protocol for each line of input, which is a `Search`. Prints the first
// seed that shows the fault, or null.
import { createInterface } from "node:readline";
import { createTransport } from "pipit/protocol";
import { scenarioOf, type Work } from "../../stress/liveness/scenario.ts";
import { simulate, simulateSmallHeap } from "../../stress/liveness/simulation.ts";

export interface Search {
  readonly fault: string;
  /** Only scenarios with these kinds of calls and without stalls are run, so that the fault has no other cause. */
  readonly kinds: readonly Work["kind"][];
}

async function firstSeed({ fault, kinds }: Search): Promise<number | null> {
  for (let seed = 1; seed <= 1500; seed++) {
    const scenario = scenarioOf(seed, { hasStreams: true });
    if (scenario.stalls.length > 0 || !scenario.groups.every(({ work }) => kinds.includes(work.kind))) continue;
    if ((await simulate(scenario, { transport: createTransport, cannot: [] })).includes(fault)) return seed;
  }
  return null;
}

simulateSmallHeap();
console.log("0");
for await (const line of createInterface(process.stdin)) console.log(await firstSeed(JSON.parse(line) as Search));
