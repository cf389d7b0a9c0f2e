import type { CallOptions, Method } from "@pipit/core";
import { emitWarning, methodPath } from "@pipit/core/internal";

const warnedMethods = /* @__PURE__ */ new WeakSet<Method>();

/**
 * Warns once per method if a copy of a call's options would lack their `idempotencyKey`, as from a getter of a class.
 *
 * Sending that key instead would harm a program that passes one such object, with its request's key, to several calls:
 * all but the first would be answered from the reply store, without their write.
 */
export function warnOfInheritedKey(method: Method, options: CallOptions | undefined): void {
  if (typeof options !== "object" || options === null || method.idempotency !== "once") return;
  if (!hasInheritedKey(options) || warnedMethods.has(method)) return;
  warnedMethods.add(method);
  emitWarning(
    `A call of ${methodPath(method)} ignores its idempotencyKey, because the option is inherited or not enumerable. ` +
      "Repeating the call repeats its write. Pass the options as a plain object",
  );
}

function hasInheritedKey(options: CallOptions): boolean {
  // The key of a handler's context belongs to the handler's own call.
  if (Object.prototype.propertyIsEnumerable.call(options, "idempotencyKey") || "deadlineMs" in options) return false;
  try {
    return (options.idempotencyKey ?? undefined) !== undefined;
  } catch {
    // The call does not need this getter, and must not fail because of it.
    return false;
  }
}
