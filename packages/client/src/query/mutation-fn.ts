import type { MetadataInit, Method } from "@pipit/core";
import { describeValue, fallbackKey, syncResult } from "@pipit/core/internal";
import { metadataText } from "../support/metadata-text.ts";
import { MutationKey } from "./mutation-key.ts";

type Call = (request: unknown, options?: object) => Promise<unknown>;

/** An attempt that may have run, and whose result the caller has not seen. */
interface OpenAttempt {
  readonly method: Method;
  readonly request: unknown;
  readonly metadata: string;
  readonly offer: MutationKey;
}

/** By mutation context. Not per `mutationFn`, since each render replaces the function of a running mutation. */
const openAttempts = new WeakMap<object, OpenAttempt>();

/**
 * Returns the function of a mutation. For a `once` method, a retry keeps its key until the server has answered.
 *
 * @param acceptsKeyOffers whether `call` now reaches a Pipit client's own function of a `once` method
 */
export function mutationFn(
  method: Method,
  call: Call,
  acceptsKeyOffers: () => boolean,
  options: { readonly idempotencyKey?: unknown; readonly metadata?: MetadataInit } | undefined,
): (request: unknown) => Promise<unknown> {
  async function callWithAutomaticKey(request: unknown, context: object): Promise<unknown> {
    const metadata = metadataText(options?.metadata);
    const last = openAttempts.get(context);
    openAttempts.delete(context);
    const isRetry = last?.method === method && Object.is(last.request, request) && last.metadata === metadata;
    const offer = new MutationKey(isRetry ? last.offer : undefined);
    try {
      return await call(request, { ...options, [fallbackKey]: offer });
    } catch (error) {
      if (!offer.hasFailed) offer.onFailed(error);
      if (offer.isOpen) openAttempts.set(context, { method, request, metadata, offer });
      throw error;
    }
  }

  return async (request, context?: unknown) => {
    const own = options?.idempotencyKey;
    if (typeof own === "function") return call(request, { ...options, idempotencyKey: checkedKey(own(request)) });
    const isAutomatic = acceptsKeyOffers() && isMutationContext(context) && canCopy(options);
    return isAutomatic ? callWithAutomaticKey(request, context) : call(request, options);
  };
}

/** Since 5.89, TanStack Query passes the same context object to all attempts of a mutation. */
function isMutationContext(context: unknown): context is object {
  return typeof context === "object" && context !== null && "client" in context;
}

/** A copy would lose what the options inherit, which may be the program's own key. */
function canCopy(options: object | undefined): boolean {
  return Object.getPrototypeOf(options ?? {}) === Object.prototype;
}

/** Without this check, a request that lacks its key would silently lose its protection. */
function checkedKey(returned: unknown): string {
  const key = syncResult("Option idempotencyKey", returned);
  if (typeof key === "string" && key !== "") return key;
  throw new TypeError(`Option idempotencyKey returned ${describeValue(key)}, expected a non-empty string`);
}
