import type { Endpoint } from "../contract.ts";
import { type BalancerOptions, createBalancer, type PolicyBalancer } from "../selection/policy-balancer.ts";
import type { Backend } from "../pool/backend.ts";
import { TwoChoicesSelector } from "./two-choices.ts";

/**
 * Least request: samples two random endpoints and picks the endpoint with fewer calls in flight per unit of weight.
 * Counts only this client's calls, so prefer `peakEwma` if many clients share the servers.
 *
 * Without `ejection`, calls stay in a failing zone, and an endpoint that fails quickly attracts calls, since it looks
 * idle. By default, `ejection` removes only one endpoint, or a tenth of them, even if a whole zone fails. Endpoints
 * that hang get the calls for which both samples hang, which may be too few for `ejection` to judge.
 */
export function leastRequest<E extends Endpoint = Endpoint>(options?: BalancerOptions<E>): PolicyBalancer<E> {
  return createBalancer({ createSelector: () => new TwoChoicesSelector<E>(isBetter) }, options);
}

function isBetter<E extends Endpoint>(one: Backend<E>, other: Backend<E>): boolean {
  return (one.inFlight + 1) * other.weight < (other.inFlight + 1) * one.weight;
}
