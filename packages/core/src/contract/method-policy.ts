import { describeValue } from "../support/describe-value.ts";
import type { Idempotency, Method, Service } from "./contract.ts";

/** The options of a method that one end may override without the other end's knowledge. */
interface MethodPolicy {
  readonly idempotency?: Idempotency | undefined;
  readonly compress?: boolean | undefined;
}

/** Transports keep state per method object, so equal overrides must give the same object. */
const variants = /* @__PURE__ */ new WeakMap<Method, Record<string, Method>>();

/** Returns the method as transports get it: with the overrides applied. @throws TypeError for an invalid `compress` */
export function withPolicy(method: Method, policy: MethodPolicy): Method {
  const { idempotency = method.idempotency, compress = method.compress } = policy;
  if (idempotency === method.idempotency && compress === method.compress) return method;
  if (policy.compress !== undefined && typeof compress !== "boolean") {
    throw new TypeError(`Option compress: expected true or false, got ${describeValue(compress)}`);
  }
  const known = variants.get(method) ?? {};
  variants.set(method, known);
  return (known[`${idempotency} ${compress}`] ??= Object.freeze({ ...method, idempotency, compress }));
}

/** Checks the keys of a `methods` option. @throws TypeError for a name that the contract lacks */
export function assertMethodNames(contract: Service, options: object): void {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(contract.methods, name)) continue;
    throw new TypeError(`Options for "${name}", which is not a method of ${contract.name}`);
  }
}
