import type { Endpoint } from "../contract.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import type { PickCriteria, Selector } from "../selection/selector.ts";
import type { Backend } from "../pool/backend.ts";

/** Sends calls to each endpoint in turn, from a random offset, so that clients started together spread out. */
export function roundRobin<E extends Endpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ createSelector: () => new RoundRobinSelector<E>() }, options);
}

class RoundRobinSelector<E extends Endpoint> implements Selector<E> {
  #backends: readonly Backend<E>[] = [];
  #next = -1;

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = backends;
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const backends = this.#backends;
    if (this.#next < 0) this.#next = criteria.rng.below(backends.length);
    for (let step = 0; step < backends.length; step += 1) {
      if (this.#next >= backends.length) this.#next = 0;
      const backend = backends[this.#next++];
      if (backend !== undefined && (criteria.admitsAll || criteria.admits(backend))) return backend;
    }
    return undefined;
  }
}
