import type { Clock } from "@pipit/core";
import type { CallRates } from "./contract.ts";

/** Length of a period, in milliseconds. Rates cover the previous period and the current one. */
const periodMs = 10_000;
/** Shortest time over which a rate is computed, in milliseconds, so that a new server's first call is no spike. */
const minWindowMs = 1000;

/** The latency histogram has 8 buckets per doubling, from a microsecond to over an hour. */
const histogram = { minMs: 0.001, perDoubling: 8, buckets: 256 } as const;

interface Period {
  calls: number;
  errors: number;
  readonly latencies: Uint32Array;
}

/** Measures the recent calls of one service, in constant memory and without a timer. */
export class CallMeter {
  readonly #clock: Clock;
  readonly #sinceMs: number;
  #periodStartMs: number;
  #current = emptyPeriod();
  #previous = emptyPeriod();

  /** @param sinceMs when measuring began, on `clock` */
  constructor(clock: Clock, sinceMs: number) {
    this.#clock = clock;
    this.#sinceMs = this.#periodStartMs = sinceMs;
  }

  /** Counts a call that has just ended. Its latency is recorded if `startedAtMs` is given. */
  record(hasFailed: boolean, startedAtMs: number | undefined): void {
    const nowMs = this.#advance();
    const period = this.#current;
    period.calls++;
    if (hasFailed) period.errors++;
    if (startedAtMs === undefined) return;
    const position = Math.round(Math.log2((nowMs - startedAtMs) / histogram.minMs) * histogram.perDoubling);
    const bucket = Math.min(Math.max(position, 0), histogram.buckets - 1);
    period.latencies[bucket] = (period.latencies[bucket] ?? 0) + 1;
  }

  rates(): CallRates {
    const nowMs = this.#advance();
    const current = this.#current;
    const previous = this.#previous;
    const seconds = Math.max(nowMs - Math.max(this.#periodStartMs - periodMs, this.#sinceMs), minWindowMs) / 1000;
    const latencies = current.latencies.map((count, bucket) => count + (previous.latencies[bucket] ?? 0));
    const timed = latencies.reduce((sum, count) => sum + count, 0);
    return {
      callsPerSecond: (current.calls + previous.calls) / seconds,
      errorsPerSecond: (current.errors + previous.errors) / seconds,
      ...(timed > 0 && { p50Ms: latencyAt(latencies, timed * 0.5), p99Ms: latencyAt(latencies, timed * 0.99) }),
    };
  }

  /** Starts a new period if one is due. Returns the time. */
  #advance(): number {
    const nowMs = this.#clock.now();
    const passed = Math.floor((nowMs - this.#periodStartMs) / periodMs);
    if (passed < 1) return nowMs;
    this.#previous = passed === 1 ? this.#current : emptyPeriod();
    this.#current = emptyPeriod();
    this.#periodStartMs += passed * periodMs;
    return nowMs;
  }
}

function emptyPeriod(): Period {
  return { calls: 0, errors: 0, latencies: new Uint32Array(histogram.buckets) };
}

/** The latency of the call with this rank, fastest first, in milliseconds. */
function latencyAt(latencies: Uint32Array, rank: number): number {
  let seen = 0;
  const bucket = latencies.findIndex((count) => (seen += count) >= rank);
  return histogram.minMs * 2 ** (bucket / histogram.perDoubling);
}
