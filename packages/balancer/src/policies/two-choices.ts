import { AliasTable } from "../numbers/alias.ts";
import type { BaseEndpoint } from "../contract.ts";
import { type PickCriteria, type Selector, drawAdmitted, firstAdmitted, scanByWeight } from "../selection/selector.ts";
import type { Backend } from "../pool/backend.ts";

/** How often power of two choices redraws its second candidate if weighted sampling returns the first one again. */
const maxRedraws = 4;

/** Number of backend pairs that a pick samples before it falls back to any eligible backend. */
const maxTries = 8;

/**
 * In a list up to this length, that fallback takes the next eligible backend after a random one. That is biased,
 * but an even draw serves fewer users in a simulated outage of three servers.
 */
const maxShortList = 8;

/** Whether `one` has a lower weighted cost than `other`. A boolean, since V8 may heap-allocate a returned cost. */
export type IsBetter<E extends BaseEndpoint> = (
  one: Backend<E>,
  other: Backend<E>,
  criteria: PickCriteria<E>,
) => boolean;

/**
 * Power of two choices (M. Mitzenmacher 1996): samples two distinct backends by weight and picks the cheaper. Balances
 * almost as evenly as comparing all backends, in constant time, and avoids herding among clients with the same view:
 * the best backend is sampled in at most 2 ÷ n of the picks.
 */
export class TwoChoicesSelector<E extends BaseEndpoint> implements Selector<E> {
  readonly #isBetter: IsBetter<E>;
  #backends: readonly Backend<E>[] = [];
  #table: AliasTable | undefined = undefined;

  constructor(isBetter: IsBetter<E>) {
    this.#isBetter = isBetter;
  }

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = backends;
    const weight = backends[0]?.weight;
    const isEven = backends.every((backend) => backend.weight === weight);
    this.#table = isEven ? undefined : new AliasTable(backends.map((backend) => backend.weight));
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const backends = this.#backends;
    if (criteria.admitsAll) return this.#better(criteria);
    for (let tries = 0; tries < maxTries; tries += 1) {
      const backend = this.#better(criteria);
      if (backend !== undefined && criteria.admits(backend)) return backend;
    }
    if (criteria.exclude === undefined || (this.#table === undefined && backends.length <= maxShortList)) {
      return firstAdmitted(backends, criteria.rng.below(backends.length), criteria);
    }
    // Excluded backends are idle, and so win most of their pairs.
    return drawAdmitted(backends, criteria, this.#table) ?? scanByWeight(backends, criteria);
  }

  #better(criteria: PickCriteria<E>): Backend<E> | undefined {
    const backends = this.#backends;
    const { length } = backends;
    if (length === 1) return backends[0];
    if (this.#table !== undefined) return this.#betterByWeight(this.#table, criteria);
    const first = criteria.rng.below(length);
    // Sample uniformly from the remaining backends.
    let second = criteria.rng.below(length - 1);
    if (second >= first) second += 1;
    return this.#betterOf(backends[first] as Backend<E>, backends[second] as Backend<E>, criteria);
  }

  #betterByWeight(table: AliasTable, criteria: PickCriteria<E>): Backend<E> | undefined {
    const first = table.draw(criteria.rng);
    let second = table.draw(criteria.rng);
    for (let redraws = 0; second === first && redraws < maxRedraws; redraws += 1) second = table.draw(criteria.rng);
    return this.#betterOf(this.#backends[first] as Backend<E>, this.#backends[second] as Backend<E>, criteria);
  }

  #betterOf(one: Backend<E>, other: Backend<E>, criteria: PickCriteria<E>): Backend<E> {
    return this.#isBetter(other, one, criteria) ? other : one;
  }
}
