import type { Method, ObservedCall, RpcError } from "@pipit/core";
import { tellWatchEnd, watchClientCall } from "@pipit/core/internal";
import type { CallHost } from "../state/call-host.ts";

/**
 * Notifies the observer of a call that failed before its first attempt, for example at the concurrency limit. Must run
 * in the caller's async context.
 */
export function reportUnsent(core: CallHost, method: Method, error: RpcError): void {
  const observer = core.observers.current;
  const { record } = error;
  if (observer === undefined || record === undefined) return;
  const { target, elapsedMs } = record;
  const { protocol } = core;
  const wireName = core.wireName(method);
  const call: ObservedCall = { method, target, protocol, wireName, endpoint: undefined, attempt: 0, elapsedMs, record };
  tellWatchEnd(watchClientCall(observer, call), call, error);
}
