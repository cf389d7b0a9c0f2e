import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { Hasher, mixed } from "../numbers/hash.ts";
import { negativeLog } from "../numbers/logarithm.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import type { PickCriteria, Selector } from "../selection/selector.ts";
import { type Backend, sortedByKey } from "../pool/backend.ts";

/**
 * Rendezvous hashing (D. G. Thaler and C. V. Ravishankar 1996): a call goes to the endpoint with the highest score for
 * its key. Adding or removing an endpoint remaps only that endpoint's keys, the spread is as even as a random one, and
 * no table is needed. A pick is O(n), so use it for up to about 100 endpoints.
 */
export function rendezvous<E extends BaseEndpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ isSticky: true, createSelector: () => new RendezvousSelector<E>() }, options);
}

class RendezvousSelector<E extends BaseEndpoint> implements Selector<E> {
  #backends: readonly Backend<E>[] = [];
  #high = new Uint32Array(0);
  #low = new Uint32Array(0);
  #isEven = true;

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = sortedByKey(backends);
    this.#isEven = this.#backends.every((backend) => backend.weight === this.#backends[0]?.weight);
    this.#high = new Uint32Array(this.#backends.length);
    this.#low = new Uint32Array(this.#backends.length);
    const hasher = new Hasher();
    for (const [index, backend] of this.#backends.entries()) {
      hasher.hash(backend.key);
      this.#high[index] = hasher.high;
      this.#low[index] = hasher.low;
    }
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const backends = this.#backends;
    let best: Backend<E> | undefined;
    let bestScore = -1;
    for (let index = 0; index < backends.length; index += 1) {
      const backend = backends[index];
      if (backend === undefined) break;
      const draw = mixed(criteria.keyHigh, criteria.keyLow, this.#high[index] ?? 0, this.#low[index] ?? 0);
      const score = this.#isEven ? draw : backend.weight / negativeLog(draw);
      if (score <= bestScore || !criteria.admits(backend)) continue;
      best = backend;
      bestScore = score;
    }
    return best;
  }
}
