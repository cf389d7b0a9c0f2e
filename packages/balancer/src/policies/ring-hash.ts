import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { HashRing, pointsPerWeightOf } from "./hash-ring.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";

/** Options of {@link ringHash}. */
export interface RingHashOptions<E extends BaseEndpoint = Endpoint> extends BalancerOptions<E> {
  /**
   * Ring points per unit of weight. Default 160, at which the busiest of 100 endpoints gets about 1.2 times the mean.
   * More points spread keys more evenly, but cost memory and build time. The ring is limited to about 65,000 points.
   */
  readonly pointsPerWeight?: number | undefined;
}

/**
 * Consistent hashing on a ring: calls with the same key go to the same endpoint. Adding, removing or reweighting an
 * endpoint remaps only keys from or to that endpoint.
 *
 * @remarks The ring is rescaled if the mean weight is below 1/4 or above 4, or if the weights add up to more than 409
 * (65,536 ÷ `pointsPerWeight`). A change of the list can then move a few other keys too.
 *
 * The busiest of 100 endpoints gets about 1.2 times the mean, and the busiest of 2,000 about 1.9 times. Use `maglev`
 * for such a fleet.
 */
export function ringHash<E extends BaseEndpoint = Endpoint>(options: RingHashOptions<E> = {}): PolicyBalancer<E> {
  const pointsPerWeight = pointsPerWeightOf(options.pointsPerWeight);
  return createBalancer({ isSticky: true, createSelector: () => new HashRing<E>(pointsPerWeight) }, options);
}
