import type { Method, Service } from "@pipit/core";
import { assertContract, describeValue, methodPath } from "@pipit/core/internal";

/** An entry of the server option `publicMethods`: a whole contract, or a contract followed by names of its methods. */
export type PublicEntry = Service | readonly [Service, ...string[]];

/** The names of the methods of `S` that the entries `P` make public. Types cannot tell equal contracts apart. */
export type PublicNames<S extends Service, P> = P extends readonly [infer C, ...(infer Name)[]]
  ? IfRelated<S, C, Name>
  : IfRelated<S, P, keyof S["methods"]>;

type IfRelated<A, B, Result> = [A] extends [B] ? Result : [B] extends [A] ? Result : never;

/**
 * Returns a function that tests whether the option `publicMethods` lists a method.
 *
 * @throws TypeError if an entry has no contract, or names a method that its contract lacks
 */
export function publicMethodTest(entries: readonly PublicEntry[] = []): (method: Method) => boolean {
  if (!Array.isArray(entries)) {
    throw new TypeError(`Option publicMethods: expected an array, got ${describeValue(entries)}`);
  }
  const paths = new Set(entries.flatMap(methodsOf).map(methodPath));
  return (method) => paths.has(methodPath(method));
}

function methodsOf(entry: PublicEntry): Method[] {
  const [contract, ...names] = [entry].flat() as [Service, ...string[]];
  assertContract(contract);
  if (!Array.isArray(entry)) return Object.values(contract.methods);
  return names.map((name) => {
    if (Object.hasOwn(contract.methods, name)) return contract.methods[name] as Method;
    throw new TypeError(`Option publicMethods: expected a method of ${contract.name}, got ${describeValue(name)}`);
  });
}
