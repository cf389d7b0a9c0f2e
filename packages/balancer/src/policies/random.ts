import type { Endpoint } from "../contract.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import { type PickCriteria, type Selector, anyAdmitted } from "../selection/selector.ts";
import type { Backend } from "../pool/backend.ts";

/** Sends each call to a random endpoint, all equally likely. Clients need no coordination; load is ignored. */
export function random<E extends Endpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ createSelector: () => new RandomSelector<E>() }, options);
}

class RandomSelector<E extends Endpoint> implements Selector<E> {
  #backends: readonly Backend<E>[] = [];

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = backends;
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const backends = this.#backends;
    return criteria.admitsAll ? backends[criteria.rng.below(backends.length)] : anyAdmitted(backends, criteria);
  }
}
