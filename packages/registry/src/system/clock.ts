/**
 * Injectable time and timers, for tests and simulations. Unlike those of the `Clock` for calls, which also satisfies
 * this interface, the timers never need to keep the process alive.
 *
 * The clocks of `@pipit/simulation` implement this interface structurally.
 */
export interface Clock {
  /** Monotonic time in milliseconds. Only differences are meaningful, unless an option says otherwise. */
  now(): number;
  /** Runs `fn` once after `ms` milliseconds. Returns a cancel function, which is safe to call at any time. */
  after(ms: number, fn: () => void): () => void;
  /** Runs `fn` at the end of this turn of the event loop, before any timer. */
  soon(fn: () => void): void;
}
