import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import { type PickCriteria, type Selector, firstAdmitted } from "../selection/selector.ts";
import type { Backend } from "../pool/backend.ts";

/**
 * Sends all calls to the first endpoint in the list. After a failed call, moves to the next endpoint whose last call
 * did not fail, and stays there while it is among the most preferred endpoints. Suits a leader with standbys.
 *
 * Calls do not return to an endpoint because it has recovered. With `zone`, they stay in a zone whose endpoints all
 * fail, even with `ejection`.
 */
export function pickFirst<E extends BaseEndpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ isOrdered: true, createSelector: () => new PickFirstSelector<E>() }, options);
}

class PickFirstSelector<E extends BaseEndpoint> implements Selector<E> {
  #backends: readonly Backend<E>[] = [];
  #current = 0;

  rebuild(backends: readonly Backend<E>[]): void {
    const current = this.#backends[this.#current];
    this.#backends = backends;
    this.#current = Math.max(0, current === undefined ? 0 : backends.indexOf(current));
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const current = this.#backends[this.#current];
    if (current !== undefined && current.failureStreak > 0) this.#advance();
    return firstAdmitted(this.#backends, this.#current, criteria);
  }

  /** Moves the pick-first policy to the next backend whose last call did not fail, or else simply to the next. */
  #advance(): void {
    const { length } = this.#backends;
    const from = this.#current;
    this.#current = (from + 1) % length;
    for (let step = 1; step < length; step += 1) {
      const at = (from + step) % length;
      if (this.#backends[at]?.failureStreak !== 0) continue;
      this.#current = at;
      return;
    }
  }
}
