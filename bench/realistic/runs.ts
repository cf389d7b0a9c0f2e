/** Repeats a measurement in fresh processes, and summarizes the runs. */
import type { Figures } from "../support/benchmark-results.ts";
import { median, ratioSpread } from "../support/statistics.ts";
import { short } from "../support/table.ts";
import type { Measurement } from "./measure.ts";

/** The measurements of one setup, one from each run. */
export type Runs = readonly Measurement[];
type Quantity = Exclude<keyof Measurement, "roundsUs">;

/** Calls `run`, which measures some setups, `count` times. Returns the runs of each setup. */
export async function repeat(count: number, run: () => Promise<Measurement[]>): Promise<Runs[]> {
  const bySetup: Measurement[][] = [];
  for (let done = 0; done < count; done++) {
    for (const [i, result] of (await run()).entries()) (bySetup[i] ??= []).push(result);
  }
  return bySetup;
}

/** The median of a quantity over the runs. */
export function medianOf(runs: Runs, key: Quantity): number {
  return median(runs.map((run) => run[key]));
}

/** Returns what `--save` stores of each system. `results` has their runs, in the same order. */
export function figuresOf(systems: readonly string[], results: readonly Runs[]): Record<string, Figures> {
  const pipit = results[systems.indexOf("Pipit")];
  const times = (runs: Runs): number[] => runs.flatMap(({ roundsUs }) => roundsUs);
  const peaks = (runs: Runs): number[] => runs.map(({ peakMiB }) => peakMiB);
  const entries = systems.map((system, i): [string, Figures] => {
    const runs = results[i] as Runs;
    const rounded = (key: Quantity, digits: number): number => Number(medianOf(runs, key).toPrecision(digits));
    const firstUs = rounded("firstUs", 3);
    const figures = {
      cpuUs: rounded("cpuUs", 3),
      ...(firstUs > 0 && { firstUs }),
      p99Ms: rounded("p99Ms", 2),
      peakMiB: Math.round(medianOf(runs, "peakMiB")),
    };
    if (pipit === undefined || runs === pipit) return [system, figures];
    const cpuRatio = ratioSpread(times(pipit), times(runs));
    return [system, { ...figures, cpuRatio, memoryRatio: ratioSpread(peaks(pipit), peaks(runs)) }];
  });
  return Object.fromEntries(entries);
}

/** The cells that compare two setups: their times, the median ratio, the ratio of each run, and their memory. */
export function pairCells(pair: readonly Runs[], key: "cpuUs" | "firstUs"): string[] {
  const [first, second] = pair as [Runs, Runs];
  const ratios = first.map((run, i) => run[key] / (second[i] as Measurement)[key]);
  return [
    ...pair.map((runs) => short(medianOf(runs, key))),
    short(median(ratios)),
    ratios.map(short).join(" "),
    pair.map((runs) => Math.round(medianOf(runs, "peakMiB"))).join("/"),
  ];
}
