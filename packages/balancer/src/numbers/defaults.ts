/** The defaults for time and randomness. No other file of this package reads a clock or `Math.random`. */
declare const performance: { now(): number };

/** Milliseconds since the process began, monotonic. */
export function defaultNow(): number {
  return performance.now();
}

/** Returns a seed for the built-in random number generator: 32 random bits, as a signed integer. */
export function defaultSeed(): number {
  return (Math.random() * 0x1_0000_0000) | 0;
}
