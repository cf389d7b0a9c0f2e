import type { CallContext } from "@pipit/core";

/** The context of a handler, for the call option `context`. By default it has no deadline, and three retries. */
export function parentContext(rest: Partial<CallContext> = {}): CallContext {
  const { signal } = new AbortController();
  return { deadlineMs: Infinity, signal, traceparent: undefined, criticality: 1, retries: { left: 3 }, ...rest };
}
