import { type Random, uniform } from "./random.ts";

/** Exponential backoff between connection attempts. */
export interface BackoffOptions {
  /** Backoff delay after the first failed connection attempt, in milliseconds. Default 1,000. */
  readonly baseMs?: number | undefined;
  /** Multiplier applied to the backoff delay after each further failure. Default 1.6. */
  readonly factor?: number | undefined;
  /**
   * Random variation of each delay, as a fraction either way, so that clients do not reconnect in step. Default 0.2.
   */
  readonly jitter?: number | undefined;
  /**
   * Maximum backoff delay, in milliseconds, before jitter. Default: depends on the use. It is 120 s between connection
   * attempts, and 30 s in `resumeStream`.
   */
  readonly maxMs?: number | undefined;
}

/** gRPC's connection backoff: 1 s, growing 1.6-fold, to 120 s, each ± 20 %. */
export const defaultBackoff: Required<{ [K in keyof BackoffOptions]: number }> = {
  baseMs: 1000,
  factor: 1.6,
  jitter: 0.2,
  maxMs: 120_000,
};

/** Backoff delay after `failures` failed attempts: `base · factor^(failures − 1)`, at most `max`, then ± `jitter`. */
export function backoffMs(failures: number, options: Required<BackoffOptions>, random: Random): number {
  const { baseMs, factor, jitter, maxMs } = options as typeof defaultBackoff;
  let waitMs = baseMs;
  // A loop and not `Math.pow`, whose last digits differ between engines: a seed must replay the same run.
  for (let count = 1; count < failures && waitMs < maxMs; count++) waitMs *= factor;
  return Math.min(waitMs, maxMs) * (1 + jitter * (2 * uniform(random) - 1));
}
