/**
 * The source of randomness, for jitter, choices, ids, salts, keys and trace ids. Passed in as an argument, so that a
 * run can be repeated with its seed. The default is {@link systemRandom}.
 */
export interface Random {
  /** Returns a uniformly distributed random integer from 0 to 2^32 − 1. */
  u32(): number;
  /** Returns `count` new random bytes. With the default generator they are cryptographically secure. */
  bytes(count: number): Uint8Array;
}

/** Returns a uniformly distributed random number in [0, 1), using one 32-bit value of `random`. */
export function uniform(random: Random): number {
  return random.u32() / 0x1_0000_0000;
}
