import { median } from "../support/statistics.ts";
import type { Caller, Program } from "./processes.ts";
import type { Pace } from "./workloads.ts";

/** The processes of one system under one load. */
export interface Setup {
  readonly caller: Caller;
  /** Their CPU time is added up. */
  readonly measured: readonly [Program, ...Program[]];
  /** Further processes that serve the calls. */
  readonly others: readonly Caller[];
  /** Multiplies the warm-up: compiled languages need less. */
  readonly warmUp: number;
  /** Runs after the last round, with the number of all calls. Throws if the system has skipped any work. */
  verify?(calls: number): Promise<void>;
}

/** How long to measure, in CPU time of the busiest process: a busy machine makes a run longer, not smaller. */
export interface Effort {
  readonly warmUpMs: number;
  readonly rounds: number;
  readonly roundMs: number;
  /** Runs the setups at the same time instead of in turns, so that changes in the machine's speed affect all alike. */
  readonly together?: boolean | undefined;
}

/** The medians of the rounds. Kernel share and memory are those of the first measured process. */
export interface Measurement {
  readonly cpuUs: number;
  /** Half the range of the rounds, relative to their median. */
  readonly spread: number;
  readonly kernelShare: number;
  readonly peakMiB: number;
  /** `write` system calls of all measured processes per call. */
  readonly writes: number;
  readonly p99Ms: number;
}

interface Sample {
  readonly cpuUs: number;
  readonly busiestUs: number;
  readonly p99Ms: number;
}

/**
 * Warms the setups up, lets them take turns, and stops their processes.
 *
 * @throws Error if a call or a verification fails
 */
export async function measure(setups: readonly Setup[], pace: Pace, effort: Effort): Promise<Measurement[]> {
  const { warmUpCalls = 5000, rate, messages = 1 } = pace;
  const runs = await Promise.all(
    setups.map(async (setup) => {
      let busiestUs = 0;
      let earlierCalls = 0;
      for (let ms = 0; ms < setup.warmUp * effort.warmUpMs; ms += (busiestUs * warmUpCalls) / 1000) {
        ({ busiestUs } = await sample(setup, warmUpCalls));
        earlierCalls += warmUpCalls;
      }
      const calls = Math.ceil(effort.roundMs * (rate === undefined ? 1000 / busiestUs : rate / 1000));
      return {
        setup,
        calls,
        earlierCalls,
        ticks: setup.measured[0].ticks(),
        writes: writesOf(setup),
        samples: [] as Sample[],
      };
    }),
  );
  for (let i = 0; i < effort.rounds; i++) {
    const turns = runs.map(
      ({ setup, calls, samples }) =>
        async () =>
          samples.push(await sample(setup, calls, rate)),
    );
    if (effort.together) await Promise.all(turns.map((turn) => turn()));
    else for (const turn of turns) await turn();
  }
  const results = runs.map(({ setup, calls, ticks, writes, samples }) => {
    const { measured } = setup;
    const times = samples.map(({ cpuUs }) => cpuUs / messages);
    const [user, kernel] = measured[0].ticks();
    return {
      cpuUs: median(times),
      spread: (Math.max(...times) - Math.min(...times)) / median(times) / 2,
      kernelShare: (kernel - ticks[1]) / (user + kernel - ticks[0] - ticks[1]),
      peakMiB: measured[0].peakMiB(),
      writes: (writesOf(setup) - writes) / (calls * samples.length),
      p99Ms: median(samples.map(({ p99Ms }) => p99Ms)),
    };
  });
  for (const { setup, calls, earlierCalls } of runs) {
    await setup.verify?.(earlierCalls + calls * effort.rounds);
    for (const each of new Set([setup.caller, ...setup.measured, ...setup.others])) each.stop();
  }
  return results;
}

function writesOf({ measured }: Setup): number {
  return measured.reduce((sum, each) => sum + each.writes(), 0);
}

async function sample({ caller, measured, others }: Setup, calls: number, rate?: number): Promise<Sample> {
  const all = [...measured, caller, ...others];
  const before = all.map((each) => each.cpuUs());
  const { failure, p99Ms } = await caller.run({ calls, rate });
  if (failure !== "") throw new Error(`A call failed: ${failure}`);
  const perCall = all.map((each, i) => (each.cpuUs() - (before[i] as number)) / calls);
  const cpuUs = perCall.slice(0, measured.length).reduce((sum, us) => sum + us);
  return { cpuUs, busiestUs: Math.max(...perCall), p99Ms };
}
