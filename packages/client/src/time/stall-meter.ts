import type { Clock } from "@pipit/core";

/** Interval of the timer that detects event loop stalls by firing late, in milliseconds. */
const checkEveryMs = 10;
/** Timer delay that is not counted as an event loop stall, in milliseconds. Covers normal work and timer rounding. */
const ordinaryMs = 5;

/**
 * Measures event loop stalls of this process, to subtract them from endpoint latencies. Otherwise every reply that sat
 * in a socket would look slow, peak EWMA would remember that for seconds, and a slow endpoint would go unnoticed.
 *
 * A stall is measured by how late a timer fires. Timers run before socket reads, so the total is current when delayed
 * replies are read. For a stall during the reads, the timer's overdue time is added. The timer runs only while an
 * attempt is being timed.
 */
export class StallMeter {
  readonly #clock: Clock;
  /** Number of call attempts whose latency is being measured. The stall timer runs only while there are any. */
  #open = 0;
  #totalMs = 0;
  /** When the timer that detects event loop stalls is due to fire; Infinity while no timer is set. */
  #dueMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts measuring event loop stalls for an attempt. Returns the total stall time so far, in whole milliseconds. */
  begin(nowMs: number): number {
    this.#open++;
    if (this.#dueMs === Number.POSITIVE_INFINITY) this.#setTimer(nowMs);
    return this.#sumMs(nowMs);
  }

  /** Stops timing an attempt. Returns how long the event loop was blocked in total, in ms, as {@link begin} does. */
  end(nowMs: number): number {
    this.#open--;
    return this.#sumMs(nowMs);
  }

  #sumMs(nowMs: number): number {
    return this.#totalMs + latenessMs(nowMs, this.#dueMs);
  }

  #setTimer(nowMs: number): void {
    this.#dueMs = nowMs + checkEveryMs;
    this.#clock.after(checkEveryMs, this.#check, { background: true });
  }

  readonly #check = (): void => {
    const nowMs = this.#clock.now();
    this.#totalMs = this.#sumMs(nowMs);
    this.#dueMs = Number.POSITIVE_INFINITY;
    if (this.#open > 0) this.#setTimer(nowMs);
  };
}

/** Returns how late a timer is, in whole milliseconds, or 0 if the delay is within normal timer jitter. */
function latenessMs(nowMs: number, dueMs: number): number {
  const lateMs = nowMs - dueMs;
  return lateMs > ordinaryMs ? Math.floor(lateMs) : 0;
}
