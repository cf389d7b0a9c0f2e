/** The current Unix time, in milliseconds. */
export function epochMs(): number {
  return Date.now();
}

/** Monotonic time in milliseconds. Twice as fast as Pipit's clock, and SDKs load `performance` anyway. */
export function nowMs(): number {
  return performance.now();
}
