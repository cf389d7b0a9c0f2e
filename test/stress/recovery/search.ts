import { scenarioOf } from "./draw.ts";
import { type Exception, exceptionFor, exceptions, unexcused } from "./exceptions.ts";
import { describeFailure } from "./history.ts";
import type { Scenario } from "./scenario.ts";
import { shrink } from "./shrink.ts";
import { simulate } from "./simulation.ts";

/** Runs seeds, and keeps count of those that an exception excuses. */
export class Search {
  readonly excusedSeeds: ReadonlyMap<Exception, Set<number>> = new Map(
    exceptions.map((exception) => [exception, new Set()]),
  );
  readonly #shrunkRules = new Set<string>();

  /** Returns a report if the seed fails. The first report of each rule has a command that replays a shrunk scenario. */
  async run(seed: number): Promise<string | undefined> {
    const scenario = scenarioOf(seed);
    const history = await simulate(scenario);
    for (const failure of history.failures) {
      const exception = exceptionFor(failure, scenario);
      if (exception !== undefined) this.excusedSeeds.get(exception)?.add(seed);
    }
    // A run's later failures tend to follow from its first.
    const [first] = unexcused(history, scenario);
    if (first === undefined) return undefined;
    const report = `Seed ${seed}: ${describeFailure(first)}`;
    if (this.#shrunkRules.has(first.rule)) return report;
    this.#shrunkRules.add(first.rule);
    const smallest = await shrink(scenario, (candidate) => breaks(candidate, first.rule));
    return `${report}\nnpm run recovery -w test -- --replay '${JSON.stringify(smallest)}'`;
  }

  describeExcused(): string[] {
    return Array.from(
      this.excusedSeeds,
      ([{ rule }, seeds]) => `An exception excuses ${seeds.size} seeds (${[...seeds].slice(0, 5).join(", ")}): ${rule}`,
    );
  }
}

async function breaks(scenario: Scenario, rule: string): Promise<boolean> {
  return unexcused(await simulate(scenario), scenario).some((failure) => failure.rule === rule);
}
