import type { Method } from "../contract/contract.ts";
import { validatorOf } from "../contract/validator.ts";
import { getOrInsert } from "../support/get-or-insert.ts";

const unvalidated = /* @__PURE__ */ new WeakMap<Method, Method>();

/** Returns `method` without its request's validator, which must not run in a transport's `copyRequest`. Cached. */
export function withUnvalidatedRequest(method: Method): Method {
  const create = (): Method => ({ ...method, request: validatorOf(method.request)?.unvalidated ?? method.request });
  return getOrInsert(unvalidated, method, create);
}
