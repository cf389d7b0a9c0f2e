import type { Rng } from "./rng.ts";

/**
 * Weighted random sampling in constant time, by Walker's alias method with Vose's construction: each column yields its
 * own index below a threshold, and its alias above it.
 */
export class AliasTable {
  readonly #thresholds: Float64Array;
  readonly #aliases: Uint32Array;

  /** Builds the sampling table for `weights`, which must all be positive. */
  constructor(weights: readonly number[]) {
    const count = weights.length;
    this.#thresholds = new Float64Array(count).fill(1);
    this.#aliases = new Uint32Array(count);
    const total = weights.reduce((sum, weight) => sum + weight, 0);
    const scaled = weights.map((weight) => (weight * count) / total);
    const small = scaled.flatMap((value, index) => (value < 1 ? [index] : []));
    const large = scaled.flatMap((value, index) => (value < 1 ? [] : [index]));
    while (small.length > 0 && large.length > 0) {
      const less = small.pop() ?? 0;
      const more = large.pop() ?? 0;
      this.#thresholds[less] = scaled[less] ?? 1;
      this.#aliases[less] = more;
      const left = (scaled[more] ?? 1) - (1 - (scaled[less] ?? 1));
      scaled[more] = left;
      (left < 1 ? small : large).push(more);
    }
  }

  /** Returns a random index into `weights`, with probability proportional to the weight. */
  draw(rng: Rng): number {
    const column = rng.below(this.#thresholds.length);
    return rng.chance(this.#thresholds[column] as number) ? column : (this.#aliases[column] as number);
  }
}
