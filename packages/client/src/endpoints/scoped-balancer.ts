import type {
  Balancer,
  Endpoint,
  Outcome,
  Pick as EndpointPick,
  PickRequest,
  PolicyBalancer,
  Tier,
} from "@pipit/balancer";
import type { AsyncScope } from "@pipit/core";
import { syncResult, warn, warnIfRejected } from "@pipit/core/internal";

/**
 * Creates a user-supplied balancer that runs in the async context `home`. All calls share it, so it must not see one
 * call's `AsyncLocalStorage` stores. Errors of `pick` and `done` become process warnings.
 */
export function scopedBalancer<E extends Endpoint>(home: AsyncScope, make: () => Balancer<E>): Balancer<E> {
  return new ScopedBalancer(home, syncResult("Option balancer", home.runInAsyncScope(make)));
}

/** The object that holds a balancer's endpoints. A user's function may return the same one for several routes. */
export function stateOf(balancer: object): object {
  return balancer instanceof ScopedBalancer ? balancer.state : balancer;
}

class ScopedBalancer<E extends Endpoint> implements Balancer<E> {
  readonly #home: AsyncScope;
  readonly #balancer: Balancer<E>;
  /** The endpoint pool of a built-in policy. A custom balancer may have none. */
  readonly pool: PolicyBalancer<E>["pool"] | undefined;

  constructor(home: AsyncScope, balancer: Balancer<E>) {
    this.#home = home;
    this.#balancer = balancer;
    this.pool = (balancer as Partial<PolicyBalancer<E>>).pool;
  }

  get state(): object {
    return this.pool ?? this.#balancer;
  }

  update(endpoints: readonly E[]): void {
    warnIfRejected(this.#home.runInAsyncScope(this.#balancer.update, this.#balancer, endpoints));
  }

  pick(request?: PickRequest<E>): EndpointPick<E> | undefined {
    try {
      const pick = this.#home.runInAsyncScope(this.#balancer.pick, this.#balancer, request);
      return pick && new ScopedPick(this.#home, syncResult("balancer.pick()", pick));
    } catch (error) {
      return warn(error);
    }
  }
}

class ScopedPick<E extends Endpoint> implements EndpointPick<E> {
  readonly #home: AsyncScope;
  readonly #pick: EndpointPick<E>;

  constructor(home: AsyncScope, pick: EndpointPick<E>) {
    this.#home = home;
    this.#pick = pick;
  }

  get endpoint(): E {
    return this.#pick.endpoint;
  }

  get tier(): Tier {
    return this.#pick.tier;
  }

  done(outcome: Outcome): void {
    try {
      warnIfRejected(this.#home.runInAsyncScope(this.#pick.done, this.#pick, outcome));
    } catch (error) {
      warn(error);
    }
  }
}
