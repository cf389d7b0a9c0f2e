import type { Clock, Method } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import type { EndpointChannel } from "./endpoint-channel.ts";

/** Missing methods expire without an event, so they are checked again this often, in milliseconds. */
const recheckMs = 1_000;

interface WithChannel {
  readonly channel: EndpointChannel;
}

/** Returns true for an endpoint that a pick should skip. */
export type Exclusion = (endpoint: WithChannel) => boolean;

/**
 * The functions with which a route's picks skip endpoints that are unreachable or lack a method. Each is replaced when
 * an endpoint may have become usable again. Until then, a balancer may remember that it excludes a whole zone.
 */
export class Exclusions {
  /** Whether any endpoint recently rejected a method as unimplemented. May stay true a while after that expires. */
  hasMissingMethods = false;
  /** Excludes the endpoints that are disconnected after a failure, or stalled. */
  unreachable: Exclusion = createUnreachable();
  readonly #clock: Clock;
  #byMethod: WeakMap<Method, Exclusion> | undefined = undefined;
  #recheckAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the function that excludes those of `endpoints` that are unreachable or lack the method. */
  unusable(method: Method, endpoints: readonly WithChannel[]): Exclusion {
    if (this.hasMissingMethods) this.#recheck(endpoints);
    if (!this.hasMissingMethods) return this.unreachable;
    return getOrInsert((this.#byMethod ??= new WeakMap()), method, () => createUnusable(method));
  }

  /** Replaces the functions, because an endpoint may have become usable. */
  renew(): void {
    this.unreachable = createUnreachable();
    this.#byMethod = undefined;
  }

  #recheck(endpoints: readonly WithChannel[]): void {
    const nowMs = this.#clock.now();
    if (nowMs < this.#recheckAtMs) return;
    this.#recheckAtMs = nowMs + recheckMs;
    this.hasMissingMethods = endpoints.some(({ channel }) => channel.isLacking);
    this.#byMethod = undefined;
  }
}

function createUnreachable(): Exclusion {
  return ({ channel }) => channel.failing;
}

function createUnusable(method: Method): Exclusion {
  return ({ channel }) => channel.failing || channel.lacks(method);
}
