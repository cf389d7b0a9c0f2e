import { setImmediate as nextTurn } from "node:timers/promises";
import type { Clock } from "pipit/core";

/** Beyond these bounds, a program hangs or spins. */
const maxVirtualMs = 1e6;
const maxTimers = 5000;
const maxTurns = 200_000;

interface Timer {
  readonly atMs: number;
  readonly callback: () => void;
}

/** Virtual time for programs with real sockets. It jumps to the next timer whenever the event loop has been idle. */
export class IdleClock implements Clock {
  /** Turns of the event loop without I/O before time passes. Linux delivers loopback packets during the write. */
  idleTurns: number;
  hasTimerOfNaN = false;
  /** Like `performance.now()` it has a fraction, so that an appended string does the same harm. */
  #nowMs = 1000.25;
  #quietTurns = 0;
  readonly #timers = new Set<Timer>();
  readonly #pauses: Promise<void>[] = [];

  constructor(idleTurns: number) {
    this.idleTurns = idleTurns;
  }

  readonly now = (): number => this.#nowMs;

  readonly soon = (callback: () => void): void => process.nextTick(callback);

  readonly after = (delay: unknown, callback: () => void): (() => void) => {
    const delayMs = Number(delay);
    this.hasTimerOfNaN ||= Number.isNaN(delayMs);
    const timer = { atMs: this.#nowMs + (delayMs <= 0 ? 0 : Math.max(delayMs || 1, 1)), callback };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  };

  onActivity(): void {
    this.#quietTurns = 0;
  }

  /** Stops time for work on another thread, until the returned function is called. */
  pause(): () => void {
    let resume = (): void => {};
    this.#pauses.push(new Promise((resolve) => (resume = resolve)));
    return resume;
  }

  /** Lets time pass until the promise settles. Returns false if the program hangs or spins instead. */
  async runUntil(promise: Promise<unknown>): Promise<boolean> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    let timerCount = 0;
    for (let turn = 0; turn < maxTurns && timerCount < maxTimers; turn++) {
      await nextTurn();
      if (isSettled) return true;
      if (this.#pauses.length > 0) {
        await this.#pauses.pop();
        this.onActivity();
      } else if (++this.#quietTurns > this.idleTurns) {
        if (!this.#fireNext()) return false;
        timerCount++;
      }
    }
    return false;
  }

  #fireNext(): boolean {
    let next: Timer | undefined;
    for (const timer of this.#timers) if (next === undefined || timer.atMs < next.atMs) next = timer;
    if (next === undefined || next.atMs > maxVirtualMs) return false;
    this.#timers.delete(next);
    this.#nowMs = next.atMs;
    this.onActivity();
    process.nextTick(next.callback);
    return true;
  }
}
