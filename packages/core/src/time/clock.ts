/** Options of {@link Clock.after}. */
export interface TimerOptions {
  /** If true, the timer does not keep the process alive. Default false. */
  readonly background?: boolean | undefined;
}

/**
 * The source of time. Everything that waits takes a clock as an argument, so that tests and simulations can control
 * time. The default is {@link systemClock}.
 */
export interface Clock {
  /** Milliseconds on a monotonic scale of unknown origin; may have a fraction. */
  now(): number;
  /**
   * Calls `fn` once, no earlier than `delayMs` from now. Returns a function that cancels it, which may be called again.
   */
  after(delayMs: number, fn: () => void, options?: TimerOptions): () => void;
  /**
   * Calls `fn` once, later in this turn of the event loop, before any timer or I/O. Promise callbacks that are due may
   * run before or after it. Used to flush output.
   */
  soon(fn: () => void): void;
}
