import type { BaseEndpoint } from "../contract.ts";
import { Hasher } from "../numbers/hash.ts";
import type { Backend } from "../pool/backend.ts";
import { assertOption } from "../pool/options.ts";

/** Subsetting: each client uses only some endpoints, which saves connections in a large fleet. */
export interface SubsetOptions {
  /**
   * Number of endpoints that this client uses. Default 20. Subsets are random, so load is even only if each server
   * has many clients. An unreachable member is not replaced until it is ejected or leaves the list.
   */
  readonly size?: number | undefined;
  /** Seed of the subset choice, 0 to 2³² − 1. Should be stable and differ between clients. Default: random. */
  readonly seed?: number | undefined;
}

/** Default number of endpoints that a client uses when subsetting is enabled. */
export const defaultSubsetSize = 20;

/**
 * Returns the `size` backends with the highest hash of endpoint and seed (gRFC A68), in rank order. Adding or removing
 * a server changes at most one entry.
 */
export function subsetOf<E extends BaseEndpoint>(
  backends: readonly Backend<E>[],
  size: number,
  seed: number,
): Backend<E>[] {
  const hasher = new Hasher();
  const ranked = backends.map((backend) => {
    hasher.hash(backend.key, seed);
    return { backend, rank: hasher.high >>> 0 };
  });
  ranked.sort((a, b) => b.rank - a.rank || (a.backend.key < b.backend.key ? -1 : 1));
  return ranked.slice(0, size).map(({ backend }) => backend);
}

/** Validates subsetting options. @throws RangeError unless `size` is a positive integer and `seed` is a uint32. */
export function assertSubset({ size = defaultSubsetSize, seed = 0 }: SubsetOptions): void {
  assertOption("subset.size", size, Number.isSafeInteger(size) && size >= 1, "an integer ≥ 1");
  assertOption("subset.seed", seed, seed === seed >>> 0, "an unsigned 32-bit integer");
}
