import type { Clock } from "@pipit/core";

/** Interval of the timer whose lateness is measured, in milliseconds. */
const checkEveryMs = 10;
/** Lateness that does not count, in milliseconds: a normal turn of the event loop, and the timer's rounding. */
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
  /** How many attempts are being timed. */
  #open = 0;
  #totalMs = 0;
  /** When the timer is to fire; Infinity while none is set. */
  #dueMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts timing an attempt. Returns the total stall time so far, in whole milliseconds. */
  begin(nowMs: number): number {
    this.#open++;
    if (this.#dueMs === Number.POSITIVE_INFINITY) this.#setTimer(nowMs);
    return this.#sumMs(nowMs);
  }

  /** Stops timing an attempt. Returns the total stall time; subtract the result of {@link begin}. */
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

/** Rounded down, since V8 stores small whole numbers without allocating. */
function latenessMs(nowMs: number, dueMs: number): number {
  const lateMs = nowMs - dueMs;
  return lateMs > ordinaryMs ? Math.floor(lateMs) : 0;
}
