import type { BaseEndpoint, Endpoint } from "../contract.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import type { Backend } from "../pool/backend.ts";
import { TwoChoicesSelector } from "./two-choices.ts";

/**
 * Least request: samples two random endpoints and picks the endpoint with fewer calls in flight per unit of weight.
 * Counts only this client's calls, so prefer `peakEwma` if many clients share the servers.
 *
 * @remarks An endpoint that fails quickly looks idle, and attracts calls until it is ejected. Endpoints that hang get
 * the calls for which both samples hang, which may be too few for `ejection` to judge.
 *
 * Among up to eight endpoints of a service, zone or subset, an unusable endpoint's turn can go to the next one in the
 * list, which then gets extra calls.
 */
export function leastRequest<E extends BaseEndpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ createSelector: () => new TwoChoicesSelector<E>(isBetter) }, options);
}

function isBetter<E extends BaseEndpoint>(one: Backend<E>, other: Backend<E>): boolean {
  return (one.inFlight + 1) * other.weight < (other.inFlight + 1) * one.weight;
}
