import type { Random } from "@pipit/core";
import { backoffMs as exponentialBackoffMs } from "@pipit/core/internal";

/** Longest delay that a server can ask for, in milliseconds, so that a wrong header cannot stop discovery. */
const maxRetryAfterMs = 60_000;

/** A server's request to wait before the next attempt, such as HTTP's `Retry-After`. */
export class RetryAfterError extends Error {
  override readonly name = "RetryAfterError";
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs: number) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

/**
 * Retry delay: 50 to 100 ms, doubling per failure up to 2.5 to 5 s. Short, because servers restart quickly. The delay of
 * a {@link RetryAfterError} is added, which keeps the jitter.
 */
export function backoffMs(failures: number, random: Random, error?: unknown): number {
  const askedMs = error instanceof RetryAfterError ? Math.min(error.retryAfterMs, maxRetryAfterMs) : 0;
  return askedMs + exponentialBackoffMs(failures + 1, { baseMs: 75, factor: 2, jitter: 1 / 3, maxMs: 3750 }, random);
}
