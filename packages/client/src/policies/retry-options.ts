import type { RetryBudgetOptions } from "./retry-budget.ts";

/** Retry backoff and budget. The method's idempotency decides which calls are retried; see `docs/resilience.md`. */
export interface RetryOptions {
  /**
   * Limits retries and hedges to a fraction of the calls plus a fixed rate. A service's calls share one budget, unless
   * a method sets this option. Default: 20 % and 10/s, over 10 s.
   */
  readonly budget?: RetryBudgetOptions | undefined;
  /** Maximum backoff before the first retry, in milliseconds; it doubles with each retry. Default 25. */
  readonly baseMs?: number | undefined;
  /** Upper limit of the backoff, in milliseconds. Default 1,000. */
  readonly maxMs?: number | undefined;
  /** Set if all servers share one `ReplyStore`, so any can deduplicate a retry of a `once` call. Default false. */
  readonly sharedReplyStore?: boolean | undefined;
}

/** Backoff options with defaults applied. */
export interface ResolvedRetry {
  readonly baseMs: number;
  readonly maxMs: number;
}

/** The default retry backoff. One object, shared by all methods without backoff options of their own. */
const defaultRetry: ResolvedRetry = { baseMs: 25, maxMs: 1000 };

/** Validates the retry backoff options and fills in their defaults. @throws RangeError unless 0 < baseMs ≤ maxMs */
export function resolveRetry(options: RetryOptions = {}): ResolvedRetry {
  const { baseMs = defaultRetry.baseMs, maxMs = defaultRetry.maxMs } = options;
  if (baseMs === defaultRetry.baseMs && maxMs === defaultRetry.maxMs) return defaultRetry;
  if (baseMs > 0 && maxMs >= baseMs) return { baseMs, maxMs };
  throw new RangeError(`Options retry.baseMs and retry.maxMs: expected 0 < baseMs ≤ maxMs, got ${baseMs} and ${maxMs}`);
}
