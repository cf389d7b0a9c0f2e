import { type Interceptor, isRpcError, type Method } from "pipit";
import { Admin } from "pipit/server/admin";
import { Process, Supervisor } from "../contracts/index.ts";
import type { CallCounter } from "./call-counter.ts";

/** Whether a method only observes or controls a process, and does none of its work. */
export function isControlCall({ service }: Method): boolean {
  return service === Process.name || service === Admin.name;
}

/**
 * Counts the calls that a server answers, when they end. A declared error and a call that its caller cancelled are no failures. Control calls
 * are not counted.
 */
export function countServed(counter: CallCounter, now: () => number): Interceptor {
  return async (request, next) => {
    if (isControlCall(request.method)) return next(request);
    const startedMs = now();
    const latency = (): number | undefined => (request.method.kind === "unary" ? now() - startedMs : undefined);
    try {
      const reply = await next(request);
      counter.count(now(), false, latency());
      return reply;
    } catch (error) {
      counter.count(now(), isFailure(error), latency());
      throw error;
    }
  };
}

/**
 * Counts the calls with a single reply that a process makes. `safe` and `once` calls must not fail when single instances do: their failures
 * are counted and passed to `onFailure`. A failed `idempotent` call is repeated by its caller, as a station does with its stream. An
 * interceptor of a client wraps the whole call with its retries and hedges, so it counts what the caller sees.
 */
export function countCalled(
  counter: CallCounter,
  now: () => number,
  onFailure: (error: unknown) => void = () => {},
): Interceptor {
  return async (request, next) => {
    const { kind, idempotency } = request.method;
    // Calls to the supervisor are no user calls: they control the demo, and may take long.
    if (kind !== "unary" || request.method.service === Supervisor.name) return next(request);
    const startedMs = now();
    try {
      const reply = await next(request);
      counter.count(now(), false, now() - startedMs);
      return reply;
    } catch (error) {
      const failed = (idempotency === "safe" || idempotency === "once") && isFailure(error);
      counter.count(now(), failed, now() - startedMs);
      if (failed) onFailure(error);
      throw error;
    }
  };
}

function isFailure(error: unknown): boolean {
  return !isRpcError(error) || (error.error === undefined && error.code !== "cancelled");
}
