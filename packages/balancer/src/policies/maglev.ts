import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { Hasher } from "../numbers/hash.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import { type PickCriteria, type Selector, firstAdmitted, hasEligible } from "../selection/selector.ts";
import { type Backend, sortedByKey } from "../pool/backend.ts";

/** Entries in the Maglev lookup table, as in the paper's small table. A prime, so any step size visits all entries. */
const tableSize = 65_537;

/** Most Maglev table entries that a pick tries for an eligible backend, before it scans the backend list instead. */
const maxSteps = 4_096;

const emptyEntry = 0xffff_ffff;

/**
 * Maglev consistent hashing (D. E. Eisenbud et al., 2016): calls with the same key go to the same endpoint, through a
 * weighted table of 65,537 entries, which is also the limit on endpoints. The most even and fastest hashing policy, but
 * adding or removing an endpoint also remaps up to 1 % of the other endpoints' keys.
 */
export function maglev<E extends BaseEndpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ isSticky: true, createSelector: () => new MaglevSelector<E>() }, options);
}

class MaglevSelector<E extends BaseEndpoint> implements Selector<E> {
  #backends: readonly Backend<E>[] = [];
  #table: Uint32Array = new Uint32Array(0);

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = sortedByKey(backends).slice(0, tableSize);
    this.#table = maglevTable(
      this.#backends.map((backend) => backend.key),
      this.#backends.map((backend) => backend.weight),
    );
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const table = this.#table;
    if (table.length === 0) return undefined;
    let at = (criteria.keyLow >>> 0) % tableSize;
    for (let step = 0; step < maxSteps; step += 1) {
      const backend = this.#backends[table[at] ?? 0];
      if (backend !== undefined && criteria.admits(backend)) return backend;
      if (step === this.#backends.length && !hasEligible(this.#backends, criteria)) return undefined;
      at = at + 1 === tableSize ? 0 : at + 1;
    }
    return firstAdmitted(this.#backends, at % this.#backends.length, criteria);
  }
}

/**
 * Builds the Maglev lookup table of indices into `keys`. Each key in turn claims the next free entry of its
 * permutation, in proportion to its weight. `keys` must be sorted, so that all clients build the same table.
 */
export function maglevTable(keys: readonly string[], weights: readonly number[]): Uint32Array {
  if (keys.length === 0) return new Uint32Array(0);
  const table = new Uint32Array(tableSize).fill(emptyEntry);
  const hasher = new Hasher();
  const nextEntries = new Uint32Array(keys.length);
  const skips = new Uint32Array(keys.length);
  for (const [index, key] of keys.entries()) {
    hasher.hash(key);
    nextEntries[index] = (hasher.low >>> 0) % tableSize;
    skips[index] = ((hasher.high >>> 0) % (tableSize - 1)) + 1;
  }
  const heaviest = weights.reduce((most, weight) => Math.max(most, weight), 0);
  const turns = Float64Array.from(weights, (weight) => weight / heaviest);
  const credits = new Float64Array(keys.length);
  let taken = 0;
  for (;;) {
    for (let index = 0; index < keys.length; index += 1) {
      credits[index] = (credits[index] ?? 0) + (turns[index] ?? 0);
      if ((credits[index] ?? 0) < 1) continue;
      credits[index] = (credits[index] ?? 0) - 1;
      let entry = nextEntries[index] ?? 0;
      const skip = skips[index] ?? 1;
      while (table[entry] !== emptyEntry) entry = (entry + skip) % tableSize;
      table[entry] = index;
      nextEntries[index] = entry;
      taken += 1;
      if (taken === tableSize) return table;
    }
  }
}
