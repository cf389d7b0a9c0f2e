/** A timer handle: an object in Node, a number in browsers. */
type Timer = number | { unref(): void };

/** A runtime's timer functions and clock. */
export interface EventLoop {
  setTimeout(fn: () => void, delayMs: number): Timer;
  clearTimeout(timer: Timer): void;
  setImmediate(fn: () => void): Timer;
  clearImmediate(timer: Timer): void;
  nextTick(fn: () => void): void;
  /** Monotonic time in milliseconds. */
  now(): number;
}
