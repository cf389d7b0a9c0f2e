import type { ClientConnection, RpcError, ServerIdentity } from "@pipit/core";
import type { EndpointChannel } from "../endpoints/endpoint-channel.ts";
import type { Route, RoutePick } from "../endpoints/route.ts";
import type { CallInfo } from "./call-info.ts";
import { isSameProcess } from "./once-attempts.ts";

/**
 * The group of endpoints for a call's next attempt. Retries and hedges of a tagged call stay in the group of its first
 * attempt as long as that group has an available endpoint.
 *
 * @param current the group of the previous attempt, if there was one
 * @param avoid ids of endpoints that do not count as available
 */
export function nextRoute(call: CallInfo, current: Route | undefined, avoid?: ReadonlySet<string>): Route {
  const { options, plan, tag } = call;
  if (tag === undefined) return plan.route;
  const fallback = options?.tagFallback !== false;
  if (plan.endpointId !== undefined) {
    const group = plan.route.choose(tag, false);
    return !fallback || group.endpoints.some(({ id }) => id === plan.endpointId) ? group : plan.route;
  }
  return current?.isAvailable(avoid) === true ? current : plan.route.choose(tag, fallback, avoid);
}

/**
 * Picks the endpoint of a dispatcher's first attempt.
 *
 * @param avoid for a hedge, the id of the endpoint that the other attempt went to
 */
export function pickFirst(
  { options, plan }: CallInfo,
  route: Route,
  avoid: ReadonlySet<string> | undefined,
): RoutePick | undefined {
  const { endpointId, method } = plan;
  if (endpointId !== undefined) return route.pickSame(endpointId, method);
  if (avoid !== undefined) return route.pickAgain(options?.hashKey, avoid, method);
  // A call with a key belongs on one endpoint, and a stream may not end for hours.
  const trial = options?.hashKey === undefined && !plan.streams ? route.pickTrial(method) : undefined;
  return trial ?? route.pickFirst(options?.hashKey, method);
}

/**
 * Picks the endpoint of a retry.
 *
 * @param id the endpoint of the failed attempt
 * @param tried ids of the endpoints to avoid
 */
export function pickAgain(
  { options, plan }: CallInfo,
  route: Route,
  id: string,
  tried: ReadonlySet<string>,
): RoutePick | undefined {
  const { endpointId, method } = plan;
  return endpointId === undefined ? route.pickAgain(options?.hashKey, tried, method) : route.pickSame(id, method);
}

/** Whether a channel still leads to the server process `instance`. A new connection takes a moment to tell. */
export function processAt(
  channel: EndpointChannel,
  connection: ClientConnection | undefined,
  instance: ServerIdentity,
): "same" | "exited" | "unknown" {
  if (connection === undefined) return channel.isRefused ? "exited" : "unknown";
  const { server } = connection;
  if (server === undefined) return "unknown";
  return isSameProcess(server, instance) ? "same" : "exited";
}

/** Whether a call that got no first pick waits whatever the reason: for name resolution, or since it asked to. */
export function waitsForFirstPick({ options, plan }: CallInfo, route: Route): boolean {
  return plan.endpointId === undefined && (!route.resolved || options?.waitForReady === true);
}

/** Whether a call that got no pick waits for one, instead of failing with `error`. */
export function waitsAfter(error: RpcError, call: CallInfo, route: Route): boolean {
  return call.plan.endpointId === undefined && error.code === "unavailable" && waitsForReady(call, route);
}

/** Whether a call that found no server in `route` waits for one. By default, only if a server may be restarting. */
export function waitsForReady({ options, plan }: CallInfo, route: Route): boolean {
  if (plan.calls.closed) return false;
  return options?.waitForReady ?? (plan.retries && plan.endpointId === undefined && route.mayReturn);
}
