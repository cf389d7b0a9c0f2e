import type { GuaranteeTest, Promised } from "../support/suite.ts";
import { type HopName, hops } from "./hops.ts";

/** The way of a call through a gateway. */
export interface GatewayRoute {
  /** The protocol between the callers and the gateway. */
  readonly front: HopName;
  /** The protocol between the gateway and its backend, or a fetch client. Beside that, request streams take HTTP/1.1. */
  readonly back: HopName | "fetch";
  /** Whether the gateway's client retries, as it does by default. Without that, tests can count the caller's attempts. */
  readonly gatewayRetries?: true;
}

/**
 * The routes of each test file. A test runs only if both protocols can give its guarantee, so most protocols are paired
 * with one that can do as much.
 */
export const gatewayRoutes = {
  native: [
    { front: "native", back: "native", gatewayRetries: true },
    { front: "websocket", back: "websocket" },
  ],
  http: [
    { front: "http1", back: "grpc" },
    { front: "triple", back: "http2" },
  ],
  grpc: [
    { front: "grpc", back: "http1" },
    { front: "http2", back: "triple" },
  ],
  unary: [
    { front: "dubbo", back: "udp" },
    { front: "udp", back: "thrift-http" },
    { front: "thrift-http", back: "thrift" },
    { front: "thrift", back: "dubbo" },
  ],
  fetch: [{ front: "native", back: "fetch" }],
} as const satisfies Record<string, readonly GatewayRoute[]>;

/** The protocol between a route's gateway and its backend. */
export function backHopOf({ back }: GatewayRoute): HopName {
  return back === "fetch" ? "http1" : back;
}

/** Returns why a route cannot run a test, or `undefined` if it can. */
export function reasonToSkip(route: GatewayRoute, { needs = [], only }: GuaranteeTest): string | undefined {
  if (only !== undefined) return `it needs a ${only}`;
  for (const hop of [route.front, backHopOf(route)]) {
    const cannot: readonly Promised[] = hops[hop].cannot;
    const lacking = needs.find((need) => cannot.includes(need));
    if (lacking !== undefined) return `${hop} has no ${lacking}`;
  }
  return undefined;
}
