import { median } from "../support/statistics.ts";
import { warmUp } from "../support/warm-up.ts";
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
  /** The least number of calls in the warm-up. V8 optimizes by calls, so a limit in time alone would favor the faster system. */
  readonly minCalls?: number;
  /** Runs after the last round, with the number of all calls. Throws if the system has skipped any work. */
  verify?(calls: number): Promise<void>;
}

/** How long to measure, in CPU time of the busiest process: a busy machine makes a run longer, not smaller. */
export interface Effort {
  /** The least time of the warm-up, which then goes on until the time per call is steady. */
  readonly warmUpMs: number;
  /** Ends the warm-up after `warmUpMs`, for a run that only shows that the benchmark works. */
  readonly quick?: boolean | undefined;
  readonly rounds: number;
  readonly roundMs: number;
  /** Runs the setups at the same time instead of in turns, so that changes in the machine's speed affect all alike. */
  readonly together?: boolean | undefined;
}

/** The medians of the rounds. Kernel share and memory are those of the first measured process. */
export interface Measurement {
  readonly cpuUs: number;
  /** The time per call of each round. */
  readonly roundsUs: readonly number[];
  /** The mean time of the pace's `firstCalls`, or NaN. */
  readonly firstUs: number;
  /** Half the range of the rounds, relative to their median. */
  readonly spread: number;
  readonly kernelShare: number;
  readonly peakMiB: number;
  /** `write` system calls of all measured processes per call. */
  readonly writes: number;
  readonly p99Ms: number;
}

interface Run {
  readonly setup: Setup;
  /** The calls in a round. */
  readonly calls: number;
  readonly earlierCalls: number;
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
  const { rate, messages = 1, firstCalls = 0 } = pace;
  const first = firstCalls === 0 ? [] : await runEach(setups, effort, (setup) => sample(setup, firstCalls));
  const started = await Promise.all(setups.map((setup) => startWarmUp(setup, pace, effort)));
  // A phase of its own, because V8 shrinks the heap of a process that has waited for the others.
  const warm = effort.quick ? started : await Promise.all(started.map((run) => finishWarmUp(run, pace, effort)));
  const runs = warm.map((run) => ({
    ...run,
    ticks: run.setup.measured[0].ticks(),
    writes: writesOf(run.setup),
    samples: [] as Sample[],
  }));
  for (let i = 0; i < effort.rounds; i++) {
    await runEach(runs, effort, async ({ setup, calls, samples }) => samples.push(await sample(setup, calls, rate)));
  }
  const results = runs.map(({ setup, calls, ticks, writes, samples }, i) => {
    const { measured } = setup;
    const times = samples.map(({ cpuUs }) => cpuUs / messages);
    const [user, kernel] = measured[0].ticks();
    return {
      cpuUs: median(times),
      roundsUs: times,
      firstUs: first[i]?.cpuUs ?? Number.NaN,
      spread: (Math.max(...times) - Math.min(...times)) / median(times) / 2,
      kernelShare: (kernel - ticks[1]) / (user + kernel - ticks[0] - ticks[1]),
      peakMiB: measured[0].peakMiB(),
      writes: (writesOf(setup) - writes) / (calls * samples.length),
      p99Ms: median(samples.map(({ p99Ms }) => p99Ms)),
    };
  });
  for (const { setup, calls, earlierCalls } of runs) {
    await setup.verify?.(firstCalls + earlierCalls + calls * effort.rounds);
    for (const each of new Set([setup.caller, ...setup.measured, ...setup.others])) each.stop();
  }
  return results;
}

async function runEach<T, R>(items: readonly T[], { together }: Effort, run: (item: T) => Promise<R>): Promise<R[]> {
  if (together) return Promise.all(items.map(run));
  const results: R[] = [];
  for (const item of items) results.push(await run(item));
  return results;
}

/** Calls at full speed, for the least time and number of calls. */
async function startWarmUp(setup: Setup, { warmUpCalls = 5000, rate }: Pace, effort: Effort): Promise<Run> {
  const minCalls = effort.quick ? 0 : (setup.minCalls ?? 0);
  let [busiestUs, earlierCalls, ms] = [0, 0, 0];
  while (ms < setup.warmUp * effort.warmUpMs || earlierCalls < minCalls) {
    ({ busiestUs } = await sample(setup, warmUpCalls));
    earlierCalls += warmUpCalls;
    ms += (busiestUs * warmUpCalls) / 1000;
  }
  return { setup, calls: callsPerRound(effort, busiestUs, rate), earlierCalls };
}

/** Runs rounds like the measured ones until their time is steady. */
async function finishWarmUp({ setup, calls, earlierCalls }: Run, { rate }: Pace, effort: Effort): Promise<Run> {
  await warmUp(async () => {
    const { cpuUs, busiestUs } = await sample(setup, calls, rate);
    earlierCalls += calls;
    calls = callsPerRound(effort, busiestUs, rate);
    return cpuUs;
  });
  return { setup, calls, earlierCalls };
}

function callsPerRound({ roundMs }: Effort, busiestUs: number, rate: number | undefined): number {
  return Math.ceil(roundMs * (rate === undefined ? 1000 / busiestUs : rate / 1000));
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
