/**
 * Measures the CPU time that several sides take for the same work.
 *
 * A machine's speed changes from moment to moment, so all sides work on one core at the same time, in short slices of equal numbers of
 * calls. Two processes of one build also differ for as long as they live, so each round starts fresh ones, and gives one sample.
 */
import { mean } from "./statistics.ts";

/** A side runs in one or more processes, which this function starts. Pipit's sides use the packages of `checkout`, if it is given. */
export type Side = (checkout?: string) => Promise<RunningSide>;

/** The processes of one side in one round. */
export interface RunningSide {
  /** Makes `calls` calls, at `rate` per second or else at full speed. Rejects if one fails. */
  run(calls: number, rate?: number): Promise<void>;
  /** The CPU time of all threads of the measured processes so far, in microseconds. */
  cpuUs(): number;
  peakMiB(): number;
  /** Runs after the last slice, with the number of all calls. Rejects if the side has skipped any work. */
  verify?(calls: number): Promise<void>;
  stop(): void;
}

/** The amount of work in one round. */
export interface Pace {
  /** Calls before the measurement. V8 optimizes by calls, and Go's heap grows by calls, so every side makes the same number. */
  readonly warmUp: number;
  /** Calls in each slice. */
  readonly slice: number;
  /** Slices in each mode. Default: 12. */
  readonly slices?: number;
  /** Calls per second on the measured core. Sides that run together share them, or they would saturate it. Default: full speed. */
  readonly rate?: number;
  /** Results are per message, and a call has this many. Default: 1. */
  readonly messages?: number;
}

/** How the sides do a slice: at the same time, or one after the other. */
export type Mode = "together" | "turns";

/** One sample from each round, by side. */
export type Samples = Record<string, number[]>;

/** The result of {@link compare}. */
export interface Comparison {
  /** The CPU time per call, in microseconds. */
  readonly cpuUs: Partial<Record<Mode, Samples>>;
  readonly peakMiB: Samples;
}

/** V8 shrinks the heap of a process that waits long for the others, so the warm-up has slices too. */
const warmUpSlices = 12;

/**
 * Measures `sides` in each of `modes`, in `rounds` rounds of fresh processes.
 *
 * @throws Error if a call or a verification fails
 */
export async function compare(
  sides: Readonly<Record<string, Side>>,
  pace: Pace,
  modes: readonly Mode[],
  rounds: number,
): Promise<Comparison> {
  const comparison: Comparison = { cpuUs: {}, peakMiB: {} };
  // The modes share a warm-up. Without one, a row measures a process's first calls, which only one mode can have.
  const groups = pace.warmUp > 0 ? [modes] : modes.map((mode) => [mode]);
  for (let round = 0; round < rounds; round++) {
    for (const group of groups) await measureRound(sides, pace, group, comparison);
  }
  return comparison;
}

interface Lane {
  readonly name: string;
  readonly side: RunningSide;
  readonly slicesUs: Record<Mode, number[]>;
  calls: number;
}

async function measureRound(
  sides: Readonly<Record<string, Side>>,
  pace: Pace,
  modes: readonly Mode[],
  { cpuUs, peakMiB }: Comparison,
): Promise<void> {
  const lanes = await Promise.all(
    Object.entries(sides).map(
      async ([name, start]): Promise<Lane> => ({
        name,
        side: await start(),
        slicesUs: { together: [], turns: [] },
        calls: 0,
      }),
    ),
  );
  try {
    if (pace.warmUp > 0) await warmUp(lanes, pace);
    for (let slice = 0; slice < (pace.slices ?? 12); slice++) {
      for (const mode of modes) {
        const before = lanes.map(({ side }) => side.cpuUs());
        await runSlice(lanes, pace, mode);
        for (const [i, { side, slicesUs }] of lanes.entries())
          slicesUs[mode].push(side.cpuUs() - (before[i] as number));
      }
    }
    for (const { name, side, slicesUs, calls } of lanes) {
      for (const mode of modes) {
        // The mean, since the median of the slices would leave out full garbage collections.
        const us = mean(slicesUs[mode]) / pace.slice / (pace.messages ?? 1);
        ((cpuUs[mode] ??= {})[name] ??= []).push(Number(us.toPrecision(4)));
      }
      (peakMiB[name] ??= []).push(Math.round(side.peakMiB()));
      await side.verify?.(calls);
    }
  } finally {
    for (const { side } of lanes) side.stop();
  }
}

async function warmUp(lanes: readonly Lane[], pace: Pace): Promise<void> {
  const calls = Math.ceil(pace.warmUp / warmUpSlices);
  for (let i = 0; i < warmUpSlices; i++) await Promise.all(lanes.map((lane) => run(lane, calls)));
  // Slices at the row's own size and rate reach further code. At a fixed rate, what ran once for a batch now runs for each call.
  for (let i = 0; i < (pace.rate === undefined ? 1 : warmUpSlices / 2); i++) await runSlice(lanes, pace, "together");
}

async function runSlice(lanes: readonly Lane[], { slice, rate }: Pace, mode: Mode): Promise<void> {
  const shuffled = lanes
    .map((lane) => ({ lane, order: Math.random() }))
    .sort((a, b) => a.order - b.order)
    .map(({ lane }) => lane);
  if (mode === "turns") for (const lane of shuffled) await run(lane, slice, rate);
  else await Promise.all(shuffled.map((lane) => run(lane, slice, rate && Math.round(rate / lanes.length))));
}

function run(lane: Lane, calls: number, rate?: number): Promise<void> {
  lane.calls += calls;
  return lane.side.run(calls, rate);
}
