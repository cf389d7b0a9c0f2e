/** Length of the window in which timed-out calls are counted to detect overload, in milliseconds. */
const windowMs = 5_000;
/** Minimum number of timed-out calls in one measurement window for the server to count as overloaded. */
const minExpired = 20;
/** Minimum time between two overload warnings, in milliseconds. */
const quietMs = 600_000;
/** How many consecutive handler durations are averaged to estimate a handler's time without contention. */
const blockSize = 16;

/** An overload that {@link OverloadDetector} has detected. */
export interface Overload {
  /** Number of calls that timed out while their handlers ran, during the last measurement window of a few seconds. */
  readonly expired: number;
  /** Estimate of how many handlers the server can run at once without contention: the suggested concurrency limit. */
  readonly slots: number;
}

/**
 * Detects that handlers queue for a scarce resource, such as database connections, so that most calls time out.
 * Suggests a concurrency limit by Little's law: the completion rate times the duration of an uncontended handler.
 */
export class OverloadDetector {
  /** Estimated handler duration without contention: the lowest mean of any batch of consecutive samples so far. */
  #uncontendedMs = Number.POSITIVE_INFINITY;
  #blockMs = 0;
  #blockCount = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #endedBefore = 0;
  #expired = 0;
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  /** Records a handler's duration, to estimate its time without contention. Need not be called for every call. */
  ended(elapsedMs: number): void {
    this.#blockMs += elapsedMs;
    if (++this.#blockCount < blockSize) return;
    this.#uncontendedMs = Math.min(this.#uncontendedMs, this.#blockMs / blockSize);
    this.#blockMs = 0;
    this.#blockCount = 0;
  }

  /**
   * Records a call whose deadline passed while its handler ran.
   *
   * @param running calls that are running now
   * @param endedCount total of completed handlers
   * @returns the overload, unless there is none or it was reported recently
   */
  expired(nowMs: number, running: number, endedCount: number): Overload | undefined {
    const elapsedMs = nowMs - this.#sinceMs;
    if (elapsedMs > 2 * windowMs) this.#begin(nowMs, endedCount);
    this.#expired++;
    if (elapsedMs < windowMs || elapsedMs > 2 * windowMs) return undefined;
    const [expired, ended] = [this.#expired, endedCount - this.#endedBefore];
    this.#begin(nowMs, endedCount);
    const slots = Math.round((ended / elapsedMs) * this.#uncontendedMs);
    const isOverload = expired >= minExpired && 2 * expired >= ended && slots >= 1;
    // If concurrency is not far above the estimate, as in long polling, the handlers wait for something else.
    if (!isOverload || running <= 2 * slots || nowMs < this.#quietUntilMs) return undefined;
    this.#quietUntilMs = nowMs + quietMs;
    return { expired, slots };
  }

  #begin(nowMs: number, endedCount: number): void {
    this.#sinceMs = nowMs;
    this.#endedBefore = endedCount;
    this.#expired = 0;
  }
}
