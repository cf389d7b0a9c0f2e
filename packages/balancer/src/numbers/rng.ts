import type { Random } from "../contract.ts";
import { defaultSeed } from "./defaults.ts";

const twoTo32 = 0x1_0000_0000;

/** Increment of the built-in random number generator's counter: 2³² ÷ the golden ratio. */
const stride = 0x9e37_79b9;

/** Empty placeholder for the built-in generator's state, used when the user supplies a random number generator. */
const noCounter = new Int32Array(0);

/**
 * Random number generator for picks. Uses the supplied generator, or else a fast, non-cryptographic hashed counter.
 * Methods return small or signed integers, because V8 may heap-allocate an unsigned 32-bit value.
 */
export class Rng {
  readonly #random: Random | undefined;
  /** State of the built-in generator. A typed array, because V8 may heap-allocate each new value of a 32-bit field. */
  readonly #counter: Int32Array;

  constructor(random: Random | undefined) {
    this.#random = random;
    this.#counter = random === undefined ? Int32Array.of(defaultSeed()) : noCounter;
  }

  /** 32 random bits, as a signed integer. */
  int32(): number {
    if (this.#random !== undefined) return this.#random.u32() | 0;
    const count = ((this.#counter[0] as number) + stride) | 0;
    this.#counter[0] = count;
    // Constants found by C. Wellons' hash prospector.
    let mix = Math.imul(count ^ (count >>> 16), 0x21f0_aaad);
    mix = Math.imul(mix ^ (mix >>> 15), 0x735a_2d97);
    return mix ^ (mix >>> 15);
  }

  /** Returns an integer from 0 to `count` − 1, uniform to one part in 2³² ÷ count. */
  below(count: number): number {
    return (((this.int32() >>> 0) * count) / twoTo32) | 0;
  }

  /** Returns true with the given probability. */
  chance(probability: number): boolean {
    return this.int32() >>> 0 < probability * twoTo32;
  }
}
