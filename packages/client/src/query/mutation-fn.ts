import { type CallOptions, type Method, systemRandom } from "@pipit/core";
import { automaticKey, describeValue, getOrInsert, plainOptions, syncResult, toHex } from "@pipit/core/internal";

type Call = (request: unknown, options?: object) => Promise<unknown>;

/** By mutation context and method. Not per `mutationFn`, since each render replaces the function of a running mutation. */
const automaticKeys = new WeakMap<object, Map<Method, string>>();

/** Returns the function of a mutation. For a `once` method, all attempts of a mutation send the same key. */
export function mutationFn(
  method: Method,
  call: Call,
  options: CallOptions | undefined,
): (request: unknown) => Promise<unknown> {
  return async (request, context?: unknown) => {
    const copy = plainOptions(options ?? {});
    const own: unknown = copy.idempotencyKey;
    if (typeof own === "function") return call(request, { ...copy, idempotencyKey: checkedKey(own(request)) });
    const isAutomatic = method.idempotency === "once" && isMutationContext(context);
    return call(request, isAutomatic ? { ...copy, [automaticKey]: keyOf(context, method) } : options);
  };
}

/** The key is never replaced: no error proves that an earlier attempt has not run. */
function keyOf(context: object, method: Method): string {
  const keys = getOrInsert(automaticKeys, context, () => new Map<Method, string>());
  return getOrInsert(keys, method, () => toHex(systemRandom.bytes(16)));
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
