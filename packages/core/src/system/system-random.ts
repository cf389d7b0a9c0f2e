import type { Random } from "../time/random.ts";

/**
 * How many 32-bit numbers are drawn from the system at once, since one system call costs as much as drawing a hundred.
 */
const poolWords = 256;

/** The system's cryptographic randomness, from the global `crypto`, since `node:crypto` takes longer to load. */
export const systemRandom: Random = /* @__PURE__ */ createSystemRandom();

/** Draws bytes straight from the system. A page uses this, since its few draws do not need the pool. */
export function randomBytes(count: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(count));
}

/** The randomness of {@link systemRandom} without its pool, for code that pages bundle. */
export const unpooledRandom: Random = {
  u32: () => crypto.getRandomValues(new Uint32Array(1))[0] as number,
  bytes: randomBytes,
};

function createSystemRandom(): Random {
  const pool = new Uint32Array(poolWords);
  const poolBytes = new Uint8Array(pool.buffer);
  let next = poolWords;
  /** Returns the index of `count` unused words of the pool. */
  function take(count: number): number {
    if (next + count > poolWords) {
      crypto.getRandomValues(pool);
      next = 0;
    }
    next += count;
    return next - count;
  }
  return {
    u32: () => pool[take(1)] as number,
    bytes(count) {
      if (count > poolWords) return randomBytes(count);
      const bytes = new Uint8Array(count);
      const start = take(Math.ceil(bytes.length / 4)) * 4;
      for (let i = 0; i < bytes.length; i++) bytes[i] = poolBytes[start + i] as number;
      return bytes;
    },
  };
}
