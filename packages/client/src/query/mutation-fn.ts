import type { CallOptions, Method } from "@pipit/core";
import {
  automaticKey,
  describeValue,
  getOrInsert,
  plainOptions,
  randomBytes,
  syncResult,
  toHex,
} from "@pipit/core/internal";

type Call = (request: unknown, options?: object) => Promise<unknown>;

/** The calls of one `once` method within one mutation. */
interface Attempts {
  /** Never replaced: no error proves that an earlier attempt has not run. */
  readonly key: string;
  /** Whether the last call is under way or has succeeded, so that a further one may be another write. */
  isTaken: boolean;
}

/** By mutation context and method. Not per `mutationFn`, since each render replaces the function of a running mutation. */
const mutations = new WeakMap<object, Map<Method, Attempts>>();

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
    if (own !== undefined || method.idempotency !== "once" || !isMutationContext(context))
      return call(request, options);
    const attempts = attemptsOf(context, method);
    if (attempts.isTaken) {
      throw new TypeError(
        "A wrapper of mutationFn has passed its context to a second call, which could be a retry or another write. " +
          "Give mutationOptions an idempotencyKey that differs for each write",
      );
    }
    attempts.isTaken = true;
    try {
      return await call(request, { ...copy, [automaticKey]: attempts.key });
    } catch (error) {
      attempts.isTaken = false;
      throw error;
    }
  };
}

function attemptsOf(context: object, method: Method): Attempts {
  const byMethod = getOrInsert(mutations, context, () => new Map<Method, Attempts>());
  return getOrInsert(byMethod, method, () => ({ key: toHex(randomBytes(16)), isTaken: false }));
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
