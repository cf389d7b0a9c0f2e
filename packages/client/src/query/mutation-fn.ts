import type { Method } from "@pipit/core";
import { describeValue, offeringKey, syncResult } from "@pipit/core/internal";
import { MutationKey } from "./mutation-key.ts";

type Call = (request: unknown, options?: object) => Promise<unknown>;

/**
 * The attempts that may have run, and whose result the caller has not seen, by mutation context. Not per `mutationFn`,
 * since each render replaces the function of a running mutation.
 */
const openAttempts = new WeakMap<object, MutationKey>();

/** Returns the function of a mutation. For a `once` method, a retry keeps its key until the server has answered. */
export function mutationFn(
  method: Method,
  call: Call,
  options: { readonly idempotencyKey?: unknown } | undefined,
): (request: unknown) => Promise<unknown> {
  async function callWithAutomaticKey(request: unknown, context: object): Promise<unknown> {
    const offer = new MutationKey(method, request, openAttempts.get(context));
    openAttempts.delete(context);
    try {
      return await offeringKey(offer, () => call(request, options));
    } catch (error) {
      if (!offer.hasFailed) offer.onFailed(error);
      if (offer.isOpen) openAttempts.set(context, offer);
      throw error;
    }
  }

  return async (request, context?: unknown) => {
    const own = options?.idempotencyKey;
    if (typeof own === "function") return call(request, { ...options, idempotencyKey: checkedKey(own(request)) });
    const isAutomatic = method.idempotency === "once" && isMutationContext(context);
    return isAutomatic ? callWithAutomaticKey(request, context) : call(request, options);
  };
}

/** Since 5.89, TanStack Query passes the same context object to all attempts of a mutation. */
function isMutationContext(context: unknown): context is object {
  return typeof context === "object" && context !== null && "client" in context;
}

/** Without this check, a request that lacks its key would silently lose its protection. */
function checkedKey(returned: unknown): string {
  const key = syncResult("Option idempotencyKey", returned);
  if (typeof key === "string" && key !== "") return key;
  throw new TypeError(`Option idempotencyKey returned ${describeValue(key)}, expected a non-empty string`);
}
