import { Hasher } from "../../src/numbers/hash.ts";

/** Returns the 64-bit hash that the hashing policies compute for a string. */
export function hash64(text: string, seed = 0): bigint {
  const hasher = new Hasher();
  hasher.hash(text, seed);
  return (BigInt(hasher.high >>> 0) << 32n) | BigInt(hasher.low >>> 0);
}
