import type { Clock } from "@pipit/core";

/** Interval of the timer whose lateness is measured, in milliseconds. */
const lookEveryMs = 10;
/** Lateness that does not count, in milliseconds: a normal turn of the event loop, and the timer's rounding. */
const ordinaryMs = 5;

/**
 * Measures how long this process was stalled: by a long computation, cold code, or other work of the machine. A reply that
 * lay in the socket meanwhile looks late, and so do those of all other endpoints. Peak EWMA would remember these latencies for seconds,
 * and a slow endpoint would not stand out. So stalls are measured, by how late a timer fires, and subtracted from latencies.
 *
 * After a stall the event loop runs timers before it reads sockets, so the total is up to date when the late replies are read. For a stall
 * while sockets are being read, the time by which the timer is overdue is added. The timer runs only while something is being timed.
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

  /** Begins to time something. Returns the total of all stalls so far, in whole milliseconds. */
  begin(nowMs: number): number {
    this.#open++;
    if (this.#dueMs === Number.POSITIVE_INFINITY) this.#setTimer(nowMs);
    return this.#sumMs(nowMs);
  }

  /** Ends it. Returns the total again: the difference to what {@link begin} returned is the stall in between. */
  end(nowMs: number): number {
    this.#open--;
    return this.#sumMs(nowMs);
  }

  #sumMs(nowMs: number): number {
    return this.#totalMs + latenessMs(nowMs, this.#dueMs);
  }

  #setTimer(nowMs: number): void {
    this.#dueMs = nowMs + lookEveryMs;
    this.#clock.after(lookEveryMs, this.#look, { background: true });
  }

  readonly #look = (): void => {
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
