/*
 * Detects congestion collapse: handlers queue for a scarce resource, such as a connection pool, until nearly every call
 * times out. Timeouts alone prove nothing, since long polls time out too. So two observations must follow each other:
 *
 * 1. A queue grows: the handlers' durations rise towards the timeout, and none is much shorter than the others.
 *    Or a stall has left a queue: a method that used to be in time is far too late, by a margin that slowly shrinks.
 * 2. Goodput collapses: calls time out, and far fewer succeed than handlers completed while the queue grew.
 *
 * Events answer long polls of any age, and at a rate that does not change when other polls time out.
 */

/** Fewest consecutive slow handlers (a quarter of the timeout or more) taken as a sign of a growing queue. */
const minSlowCount = 12;
/** Congestion collapse is only diagnosed over a period in which at least this many calls should have succeeded. */
const minExpected = 6;
/** A shrinking queue needs load shedding only if handlers take more than this many timeouts. */
const backlogTimeouts = 1.25;
/** Weight of a new sample in the exponential moving average of handler durations. */
const weight = 0.25;
/**
 * The timeout that callers are taken to have falls by at most this factor with each call. Retries and nested calls
 * arrive with any part of their time left, and must not hide a queue that the other calls time out in.
 */
const timeoutDecay = 0.95;

/** Cumulative counts of one method's completed handlers, for detecting congestion collapse. */
export interface CallTotals {
  /** Number of handlers that returned or threw before their call's deadline. */
  readonly inTime: number;
  /** Number of handlers that kept running well past their call's deadline. */
  readonly late: number;
}

/** Detects congestion collapse of one method, from a sample of its handlers' durations. Has no timers. */
export class CollapseDetector {
  readonly #totals: CallTotals;
  /** The number of consecutive handlers that took at least a quarter of their call's timeout. */
  #slowCount = 0;
  #firstAtMs = 0;
  #firstDurationMs = 0;
  #firstTotal = 0;
  #lastAtMs = 0;
  #lastTotal = 0;
  #meanMs = 0;
  #timeoutMs = 0;
  /** Start time of the period in which the method's timeouts are compared with its successes: the first timeout. */
  #periodStartMs = 0;
  #periodInTime = 0;
  #periodExpired = 0;

  constructor(totals: CallTotals) {
    this.#totals = totals;
  }

  /** The longest timeout, in milliseconds, of the recent calls whose handlers took at least a quarter of theirs. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** Records the duration of a handler that completed its work, and the timeout of its call. */
  completed(nowMs: number, durationMs: number, timeoutMs: number): void {
    const shortestMs = Math.max(this.#timeoutMs / 4, this.#meanMs - this.#timeoutMs / 5);
    if (durationMs < shortestMs || nowMs - this.#lastAtMs > this.#timeoutMs) this.reset();
    if (durationMs < timeoutMs / 4) return;
    this.#lastAtMs = nowMs;
    this.#lastTotal = this.#totals.inTime + this.#totals.late;
    this.#timeoutMs = Math.max(timeoutMs, timeoutDecay * this.#timeoutMs);
    if (this.#slowCount++ === 0) {
      this.#firstAtMs = nowMs;
      this.#firstTotal = this.#lastTotal;
      this.#firstDurationMs = this.#meanMs = durationMs;
    }
    this.#meanMs += weight * (durationMs - this.#meanMs);
  }

  /** Records a timeout. If goodput has collapsed, returns the method's capacity in calls per millisecond. */
  expired(nowMs: number): number | undefined {
    if (nowMs - this.#lastAtMs > this.#timeoutMs) this.reset();
    if (!this.#hasQueue()) return undefined;
    if (this.#periodExpired++ === 0) {
      this.#periodStartMs = nowMs;
      this.#periodInTime = this.#totals.inTime;
    }
    const capacity = (this.#lastTotal - this.#firstTotal) / (this.#lastAtMs - this.#firstAtMs);
    const elapsedMs = nowMs - this.#periodStartMs;
    const expected = capacity * elapsedMs;
    if (elapsedMs < this.#timeoutMs / 4 || expected < minExpected) return undefined;
    // Many samples leave no doubt about a smaller loss.
    const threshold = Math.min(0.7 * expected, expected - 2 * Math.sqrt(expected));
    const hasCollapsed = this.#totals.inTime - this.#periodInTime < threshold && this.#periodExpired > expected / 2;
    this.#periodExpired = 0;
    return hasCollapsed ? capacity : undefined;
  }

  /** Discards the handler durations and timeouts recorded so far, so that overload detection starts over. */
  reset(): void {
    this.#slowCount = 0;
    this.#meanMs = 0;
    this.#periodExpired = 0;
  }

  #hasQueue(): boolean {
    const timeoutMs = this.#timeoutMs;
    const meanMs = this.#meanMs;
    if (this.#slowCount < minSlowCount || this.#lastAtMs - this.#firstAtMs < timeoutMs / 4) return false;
    const hasGrown = meanMs >= Math.max(0.6 * timeoutMs, this.#firstDurationMs + timeoutMs / 4);
    const drainsTooLate = meanMs > backlogTimeouts * timeoutMs && meanMs <= this.#firstDurationMs - timeoutMs / 10;
    return hasGrown || (drainsTooLate && this.#totals.inTime > 0);
  }
}
