import { isRpcError, type Method, systemRandom } from "@pipit/core";
import { describeValue, fallbackKey, type KeyOffer, toHex } from "@pipit/core/internal";

type Call = (request: unknown, options?: object) => Promise<unknown>;

/** An attempt that may have run, and whose result the caller has not seen. */
interface OpenAttempt {
  readonly method: Method;
  readonly request: unknown;
  readonly key: string;
}

/**
 * By the second argument of `mutationFn`, which is one object for all attempts of a mutation since TanStack Query 5.89.
 * Not per `mutationFn`, since each render replaces the function of a running mutation.
 */
const openAttempts = new WeakMap<object, OpenAttempt>();

/** Returns the function of a mutation. For a `once` method, a retry keeps its key until the server has answered. */
export function mutationFn(
  method: Method,
  call: Call,
  options: { readonly idempotencyKey?: unknown } | undefined,
): (request: unknown) => Promise<unknown> {
  return async (request, context?: unknown) => {
    const chosen = options?.idempotencyKey;
    if (typeof chosen === "function") return call(request, { ...options, idempotencyKey: checked(chosen(request)) });
    const isMutation = typeof context === "object" && context !== null && "client" in context;
    if (method.idempotency !== "once" || chosen !== undefined || !isMutation) return call(request, options);
    const last = openAttempts.get(context);
    openAttempts.delete(context);
    const isOpen = last?.method === method && Object.is(last.request, request);
    const key = isOpen ? last.key : toHex(systemRandom.bytes(16));
    const offer: KeyOffer = { key, isOpen, isTaken: false, errors: [] };
    try {
      return await call(request, { ...options, [fallbackKey]: offer });
    } catch (error) {
      const errors = offer.errors.length > 0 ? offer.errors : [error];
      if (errors.reduce(staysOpen, isOpen)) openAttempts.set(context, { method, request, key });
      throw error;
    }
  };
}

/** Whether a key may have run unseen. Not after the server's own error: it may be stored, and would then repeat. */
function staysOpen(wasOpen: boolean, error: unknown): boolean {
  // A refusal says nothing about earlier attempts. A wrapper's own error may stand for a stored one.
  if (!isRpcError(error) || error.handled === "no") return wasOpen;
  // A server also reports the timeout of a handler that is still running. Only a second one may be a stored error.
  if (error.code === "deadline_exceeded" && !wasOpen) return true;
  // An unreadable reply has no server message, and `data_loss` means that only the reply is gone.
  return error.handled !== "yes" || error.serverMessage === undefined || error.code === "data_loss";
}

/** Without this check, a request that lacks its key would silently get a random one. */
function checked(key: unknown): string {
  if (typeof key === "string") return key;
  throw new TypeError(`Option idempotencyKey returned ${describeValue(key)}, expected a string`);
}
