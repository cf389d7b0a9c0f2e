import type { Random } from "./random.ts";

/**
 * How many 32-bit numbers are drawn from the system at once, since one system call costs as much as drawing a hundred.
 */
const poolWords = 256;

/** The system's cryptographic randomness, from the global `crypto`, since `node:crypto` takes longer to load. */
export const systemRandom: Random = createSystemRandom();

function createSystemRandom(): Random {
  const pool = new Uint32Array(poolWords);
  let next = poolWords;
  return {
    u32() {
      if (next === poolWords) {
        crypto.getRandomValues(pool);
        next = 0;
      }
      return pool[next++] as number;
    },
    bytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  };
}
