import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { HashRing, pointsPerWeightOf } from "./hash-ring.ts";
import type { RingHashOptions } from "./ring-hash.ts";
import { createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import { hasEligible, type PickCriteria, type Selector } from "../selection/selector.ts";
import type { InFlightSum, Backend } from "../pool/backend.ts";
import { assertAbove } from "../pool/options.ts";

/** Default limit on an endpoint's calls in flight: 25 % above the mean, the value that Google and HAProxy use. */
const defaultFactor = 1.25;

/** Options of {@link boundedLoad}. */
export interface BoundedLoadOptions<E extends BaseEndpoint = Endpoint> extends RingHashOptions<E> {
  /**
   * Limit on an endpoint's calls in flight, as a multiple of the mean, rounded up. Default 1.25, above 1. A lower value
   * spreads load more evenly, but sends more calls away from the endpoint that owns their key.
   *
   * @remarks It sets no minimum: eight open calls with one key fill three of four endpoints, whatever the factor. To
   * keep all workers busy, use `leastRequest`.
   */
  readonly factor?: number | undefined;
}

/**
 * Consistent hashing with bounded loads (V. Mirrokni, M. Thorup, M. Zadimoghaddam 2016), for hot keys: a call goes to
 * its key's endpoint, or to the next on the ring if that is at capacity. Counts only this client's calls in flight.
 *
 * @remarks An endpoint that fails quickly looks idle, and attracts calls until it is ejected.
 *
 * Unreachable endpoints count as capacity. If they are over a fifth of the fleet, a busy client's picks examine every
 * endpoint. The ring is that of `ringHash`, and is rescaled in the same cases.
 */
export function boundedLoad<E extends BaseEndpoint = Endpoint>(options: BoundedLoadOptions<E> = {}): PolicyBalancer<E> {
  const { factor = defaultFactor } = options;
  const pointsPerWeight = pointsPerWeightOf(options.pointsPerWeight);
  assertAbove("factor", factor, 1);
  return createBalancer(
    { isSticky: true, createSelector: () => new BoundedLoadSelector<E>(new HashRing(pointsPerWeight), factor) },
    options,
  );
}

class BoundedLoadSelector<E extends BaseEndpoint> implements Selector<E> {
  readonly #ring: HashRing<E>;
  readonly #factor: number;
  /** Total calls in flight at the most preferred backends. Bounded-load hashing limits each to a share of it. */
  #sum: InFlightSum = { inFlight: 0 };
  #backends: readonly Backend<E>[] = [];
  #bestLevel: readonly Backend<E>[] = [];
  #weight = 0;

  constructor(ring: HashRing<E>, factor: number) {
    this.#ring = ring;
    this.#factor = factor;
  }

  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = backends;
    this.#ring.rebuild(backends);
  }

  onLevelsChanged(): void {
    const before = this.#sum;
    for (const backend of this.#bestLevel) backend.inFlightSums = backend.inFlightSums.filter((sum) => sum !== before);
    const best = this.#backends.reduce((level, backend) => Math.min(level, backend.level), Number.POSITIVE_INFINITY);
    this.#bestLevel = this.#backends.filter((backend) => backend.level === best && backend.weight > 0);
    this.#weight = this.#bestLevel.reduce((sum, backend) => sum + backend.weight, 0);
    const sum = { inFlight: this.#bestLevel.reduce((total, backend) => total + backend.inFlight, 0) };
    this.#sum = sum;
    for (const backend of this.#bestLevel) backend.inFlightSums = [...backend.inFlightSums, sum];
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    const ring = this.#ring;
    const limitPerWeight = (this.#factor * (this.#sum.inFlight + 1)) / this.#weight;
    let full: Backend<E> | undefined;
    let areAllFull = false;
    let at = ring.firstFrom(criteria.keyHigh);
    for (let step = 0; step < ring.length; step += 1) {
      const backend = ring.backendAt(at);
      if (backend !== undefined && backend !== full && criteria.admits(backend)) {
        if (isBelowLimit(backend, limitPerWeight)) return backend;
        full ??= backend;
      }
      if (step === this.#backends.length) {
        if (!hasEligible(this.#backends, criteria)) return undefined;
        areAllFull = !this.#hasCapacity(criteria, limitPerWeight);
      }
      if (areAllFull && full !== undefined) break;
      at = at + 1 === ring.length ? 0 : at + 1;
    }
    // At least one endpoint is always below its limit, but the request may have excluded it.
    return full;
  }

  #hasCapacity(criteria: PickCriteria<E>, limitPerWeight: number): boolean {
    return this.#backends.some((backend) => isBelowLimit(backend, limitPerWeight) && criteria.isEligible(backend));
  }
}

function isBelowLimit<E extends BaseEndpoint>(backend: Backend<E>, limitPerWeight: number): boolean {
  return backend.inFlight < Math.ceil(limitPerWeight * backend.weight);
}
