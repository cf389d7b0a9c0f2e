import assert from "node:assert/strict";
import {
  type BalancerOptions,
  createPool,
  type Endpoint,
  type EndpointStats,
  type Outcome,
  type Pick,
  pickFirst,
  type PickRequest,
  type PolicyBalancer,
  type Pool,
  type PoolOptions,
} from "@pipit/balancer";

/** A balancer whose clock, random numbers and call history a test sets, so that each pick has one correct result. */
export class Testbed {
  nowMs = 0;
  /** The next random numbers, as fractions from 0 to 1. When the list is empty, every draw is 0. */
  draws: number[] = [];
  readonly pool: Pool;
  readonly balancer: PolicyBalancer;
  /** Shares the pool, and reaches any endpoint without a random draw or a change to the policy under test. */
  readonly #direct: PolicyBalancer;

  constructor(policy: (options: BalancerOptions) => PolicyBalancer, list: readonly Endpoint[], options?: PoolOptions) {
    const random = { u32: () => Math.floor((this.draws.shift() ?? 0) * 2 ** 32) };
    this.pool = createPool({ now: () => this.nowMs, random, ...options });
    this.balancer = policy({ pool: this.pool });
    this.#direct = pickFirst({ pool: this.pool });
    this.balancer.update(list);
  }

  /** Returns the id that the policy picks with these draws, or "-". The call is refused, so it leaves no statistics. */
  choose(draws: readonly number[] = [], request?: PickRequest): string {
    this.draws = [...draws];
    const pick = this.balancer.pick({ nowMs: this.nowMs, ...request });
    pick?.done({ result: "refused", elapsedMs: 0, isStream: request?.isStream });
    return pick?.endpoint.id ?? "-";
  }

  /** Begins `count` calls to an endpoint, and leaves them in flight. */
  open(id: string, count = 1, request?: PickRequest): Pick {
    // Makes the pool read the clock, which `pickFirst` does not do.
    this.pool.stats();
    const [pick] = Array.from({ length: count }, () =>
      this.#direct.pick({ ...request, exclude: (endpoint) => endpoint.id !== id }),
    );
    assert.ok(pick !== undefined, `${id} cannot be picked`);
    return pick;
  }

  /** Makes `count` calls to an endpoint, which by default succeed in 10 ms. */
  call(id: string, outcome: Partial<Outcome> = {}, count = 1): void {
    const pick = this.open(id, count);
    for (let call = 0; call < count; call += 1) pick.done({ result: "ok", elapsedMs: 10, ...outcome });
  }

  /** Gives each endpoint two responses of the same latency, which is then its estimate. */
  measure(latenciesMs: Readonly<Record<string, number>>): void {
    for (const [id, elapsedMs] of Object.entries(latenciesMs)) this.call(id, { elapsedMs }, 2);
  }

  stats(id: string): EndpointStats {
    const stats = this.pool.stats().find((each) => each.id === id);
    assert.ok(stats !== undefined, `${id} is not in the pool`);
    return stats;
  }

  /** The ids of the ejected endpoints, joined. */
  ejected(): string {
    return this.pool
      .stats()
      .flatMap(({ id, isEjected }) => (isEjected ? [id] : []))
      .join("");
  }
}

/** The draws with which power of two choices samples pairs such as "ac cb" from `count` endpoints a, b, c … */
export function pairDraws(pairs: string, count: number): number[] {
  return pairs.split(" ").flatMap((pair) => {
    const first = pair.charCodeAt(0) - 97;
    const second = pair.charCodeAt(1) - 97;
    return [(first + 0.5) / count, ((second > first ? second - 1 : second) + 0.5) / (count - 1)];
  });
}
