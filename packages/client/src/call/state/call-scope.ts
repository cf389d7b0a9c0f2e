import { keepScope, runInContext } from "@pipit/core/internal";
import type { Call } from "./call.ts";

/*
 * A call's user functions (credentials, request stream, observers) run in the caller's async context, although they are
 * triggered by shared connections and timers. Calls without such functions capture no context.
 */

/** Captures the caller's async context, once. Must be called before the call first waits for anything. */
export function keepCallScope(call: Call): void {
  call.useRare().scope ??= keepScope();
}

/** Runs a user function in the caller's async context. Calls that it makes get the same parent as this call. */
export function runForCall<T>({ rare, parent }: Call, fn: () => T): T {
  const scope = rare?.scope;
  return scope === undefined
    ? runInContext(parent, fn)
    : (scope.runInAsyncScope(runInContext, undefined, parent, fn) as T);
}
