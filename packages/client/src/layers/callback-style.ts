import type { Method } from "@pipit/core";
import { emitWarning } from "@pipit/core/internal";
import { noCallbacks } from "../options/call-options.ts";
import type { Invoke } from "./invoke.ts";

/** Wraps `invoke` to warn once if its last argument is a callback, as in grpc-js. The callback would never be called. */
export function warnOnCallback(method: Method, invoke: Invoke): Invoke {
  let hasWarned = false;
  // Unlike a rest parameter, `arguments` lets the common case skip the array.
  return function call(request, options) {
    const last: unknown = arguments.length > 2 ? arguments[arguments.length - 1] : (options ?? request);
    if (typeof last === "function" && !hasWarned) {
      hasWarned = true;
      emitWarning(new TypeError(`A call of ${method.name} got a function: ${noCallbacks}`));
    }
    return invoke(request, options);
  };
}
