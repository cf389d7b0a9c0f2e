import { keepScope, runInContext } from "@pipit/core/internal";
import type { Call } from "../state/call.ts";

/*
 * Functions that belong to a call (credentials, the stream of requests, observers) run in the async context in which the call was made. The event
 * that leads to them may come from a connection or timer that another call has started. Calls without such functions keep no scope.
 */

/** Keeps the async context in which the call is being made, unless that was done. Must be called before the call first waits for anything. */
export function keepCallScope(call: Call): void {
  call.useRare().scope ??= keepScope();
}

/** Runs a function of the caller where the call was made. Calls that it makes have the same parent as this one. */
export function runForCall<T>({ rare, parent }: Call, fn: () => T): T {
  const scope = rare?.scope;
  return scope === undefined
    ? runInContext(parent, fn)
    : (scope.runInAsyncScope(runInContext, undefined, parent, fn) as T);
}
