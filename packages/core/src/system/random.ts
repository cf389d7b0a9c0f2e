/**
 * The source of randomness, for jitter, choices, ids, salts, keys and trace ids. Passed in as an argument, so that a
 * run can be repeated with its seed. The default is {@link systemRandom}.
 */
export interface Random {
  /** A whole number, uniform in 0 … 2^32 − 1. */
  u32(): number;
  /** `count` fresh random bytes. The default gives cryptographic ones. */
  bytes(count: number): Uint8Array;
}

/** A number, uniform in [0, 1), from one draw. */
export function uniform(random: Random): number {
  return random.u32() / 0x1_0000_0000;
}
