import type { Route } from "../endpoints/route.ts";
import type { ClientCall } from "./client-call.ts";

/**
 * The group of endpoints for a call's next attempt. Retries and hedges of a tagged call stay in the group of its first
 * attempt as long as that group has an available endpoint.
 *
 * @param current the group of the previous attempt, if there was one
 * @param avoid ids of endpoints that do not count as available
 */
export function nextRoute(call: ClientCall, current: Route | undefined, avoid?: ReadonlySet<string>): Route {
  const { options, plan, tag } = call;
  if (tag === undefined) return plan.route;
  const fallback = options?.tagFallback !== false;
  if (plan.endpointId !== undefined) {
    const group = plan.route.choose(tag, false);
    return !fallback || group.endpoints.some(({ id }) => id === plan.endpointId) ? group : plan.route;
  }
  return current?.isAvailable(avoid) === true ? current : plan.route.choose(tag, fallback, avoid);
}

/** Whether a call that found no server in `route` waits for one. By default, only if a server may be restarting. */
export function waitsForReady({ options, plan }: ClientCall, route: Route): boolean {
  if (plan.core.closed) return false;
  return options?.waitForReady ?? (plan.retries && plan.endpointId === undefined && route.mayReturn);
}
