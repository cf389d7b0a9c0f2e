import type { Random } from "@pipit/core";
import { uniform } from "@pipit/core/internal";

/** How many initial outputs the random generator discards, so similar seeds diverge. As in the reference sfc32. */
const warmUpDraws = 12;

/**
 * Creates a deterministic {@link Random}: a seed gives the same sequence on every machine and Node version. Uses sfc32
 * from Chris Doty-Humphrey's PractRand (period at least 2^32, on average 2^127). Not cryptographically secure.
 *
 * @param seed Any safe integer. All of its bits are used.
 * @throws RangeError if the seed is not a safe integer.
 */
export function seededRandom(seed: number): Random {
  if (!Number.isSafeInteger(seed)) throw new RangeError(`Seed: expected a safe integer, got ${seed}`);
  let a = 0;
  let b = Math.floor(seed / 0x1_0000_0000) | 0;
  let c = seed | 0;
  let counter = 1;

  function u32(): number {
    const sum = (a + b + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (c << 21) | (c >>> 11);
    c = (c + sum) | 0;
    return sum >>> 0;
  }

  for (let i = 0; i < warmUpDraws; i++) u32();
  return {
    u32,
    bytes(count) {
      const out = new Uint8Array(count);
      for (let i = 0; i < count; i += 4) {
        const word = u32();
        for (let j = i; j < Math.min(i + 4, count); j++) out[j] = word >>> (8 * (j - i));
      }
      return out;
    },
  };
}

/** Returns a random integer from `low` to `high`, inclusive. Consumes one draw. */
export function between(random: Random, low: number, high: number): number {
  return low + Math.floor(uniform(random) * (high - low + 1));
}
