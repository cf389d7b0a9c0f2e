// Tested in test/integration/server/declared-access.test.ts.
import { isPlainObject } from "../support/objects.ts";
import { type Access, checkedAccess, type Role } from "./access.ts";
import { assertContract, type Method, type MethodDef, type Methods, type Service, service } from "./contract.ts";

/** One access for all of the named methods, or one for each. */
type AccessTable<Name extends PropertyKey> = Access<Role> | { readonly [N in Name]: Access<Role> };

type MethodWith<M, A> =
  M extends MethodDef<infer K, infer Q, infer S, infer E> ? MethodDef<K, Q, S, E, Extract<A, Access>> : never;

/** The methods `M` with the access that `T` gives them. */
type MethodsWith<M, T> = { readonly [N in keyof M]: MethodWith<M[N], T extends Access ? T : T[N & keyof T]> };

/**
 * Returns a copy of a contract that you cannot edit, such as a generated one, whose methods have an `access`. Pass the
 * copy to `server.handle`. Clients can use either contract.
 *
 * @example
 * ```ts
 * const Lots = withAccess(Generated, { get: "public", close: ["admin"] });
 * ```
 * @param access one value for all methods, or an object with a value for each, in which a new method cannot be missed
 * @throws TypeError if the object lacks a method or has an unknown one, or if a method has an `access` already
 */
export function withAccess<M extends Methods, T extends AccessTable<keyof M>>(
  contract: Service<M>,
  access: T,
): Service<MethodsWith<M, T>>;
export function withAccess(contract: Service, access: unknown): Service {
  assertContract(contract);
  const names = Object.keys(contract.methods);
  const table = new Map(isPlainObject(access) ? Object.entries(access) : names.map((name) => [name, access]));
  for (const name of table.keys()) {
    if (!names.includes(name)) throw new TypeError(`withAccess: ${contract.name} has no method "${name}"`);
  }
  const methods = Object.entries(contract.methods).map(([name, method]): [string, Method] => {
    const subject = `withAccess: ${contract.name}/${name}`;
    if (method.access !== undefined) throw new TypeError(`${subject} has an access already. Change it in its contract`);
    return [name, { ...method, access: checkedAccess(subject, table.get(name)) }];
  });
  return service(contract.name, Object.fromEntries(methods));
}
