import { median } from "./statistics.ts";
import { warmUp } from "./warm-up.ts";

/** A function to measure: `work(input)` is called repeatedly. */
export interface Contestant {
  readonly name: string;
  readonly work: (input: never) => unknown;
  readonly input: unknown;
}

/** How long, and how often, each contestant is measured. */
export interface Pace {
  /** Length of a sample, in milliseconds. */
  readonly sampleMs: number;
  /** Samples per contestant; the median counts. */
  readonly rounds: number;
  /** Samples in each round of the warm-up, which lasts until the time is steady. */
  readonly warmUpSamples: number;
  /** Called before each sample. Its time does not count. */
  readonly settle?: () => void;
}

type Loop = (count: number, work: (input: unknown) => unknown, input: unknown) => number;

/**
 * Measures how often each contestant runs per second. Returns the results by name.
 *
 * All take turns within each round, so that other work on the machine disturbs them alike. Each has its own copy of the loop: V8 would not
 * inline the functions of all contestants into a shared one.
 *
 * Each round has a random order. V8 marks the whole heap each time a certain number of megabytes was allocated, which may be once per round.
 * In a fixed order this could hit the same contestant in each round.
 */
export async function interleave(contestants: readonly Contestant[], pace: Pace): Promise<Map<string, number>> {
  const lanes = await Promise.all(
    contestants.map(async ({ name, work, input }, i) => {
      const { loop } = (await import(`./loop.ts?lane=${laneCount + i}`)) as { loop: Loop };
      const run = (count: number): number => loop(count, work as (input: unknown) => unknown, input);
      return { name, run, count: calibrate(run, pace.sampleMs), best: 0, samples: [] as number[] };
    }),
  );
  laneCount += contestants.length;
  const sample = (lane: (typeof lanes)[number]): number => {
    pace.settle?.();
    return (lane.count / lane.run(lane.count)) * 1000;
  };
  for (const lane of lanes) {
    await warmUp(() => {
      // The first estimate was for code that was not yet optimized, and a later one may include a garbage collection. So the best counts.
      for (let i = 0; i < pace.warmUpSamples; i++) lane.best = Math.max(lane.best, sample(lane));
      lane.count = Math.max(1, Math.round((lane.best * pace.sampleMs) / 1000));
      return 1 / lane.best;
    });
  }
  const shuffle = shuffler();
  for (let round = 0; round < pace.rounds; round++) {
    shuffle(lanes);
    for (const lane of lanes) lane.samples.push(sample(lane));
  }
  return new Map(lanes.map(({ name, samples }) => [name, median(samples)]));
}

let laneCount = 0;

/** Returns a function that shuffles lists in place. Its sequence of orders is the same in each process. */
function shuffler(): (list: unknown[]) => void {
  let state = 1;
  return (list) => {
    for (let i = list.length - 1; i > 0; i--) {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      const k = Math.floor((state / 2 ** 32) * (i + 1));
      [list[i], list[k]] = [list[k], list[i]];
    }
  };
}

/** Estimates how many runs take `sampleMs`. */
function calibrate(run: (count: number) => number, sampleMs: number): number {
  for (let count = 1; ; count *= 4) {
    const tookMs = run(count);
    if (tookMs > sampleMs / 4) return Math.max(1, Math.round((count * sampleMs) / tookMs));
  }
}
