import type { Service } from "@pipit/core";

/** Lists the contracts that a module exports, also inside namespaces, plain objects and arrays. Each is listed once. */
export function findContracts(exported: object): Service[] {
  const values = new Set<unknown>(Object.values(exported));
  // Iterating a Set also visits the entries that are added during the loop.
  for (const value of values) if (!isContract(value)) for (const member of membersOf(value)) values.add(member);
  return [...values].filter(isContract);
}

function isContract(value: unknown): value is Service {
  const methods = dataOf(value, "methods");
  return typeof dataOf(value, "name") === "string" && isObject(methods) && isMethodTable(methods);
}

/** Tells a contract from a setting such as `{ name: "cors", methods: ["GET"] }`. */
function isMethodTable(methods: object): boolean {
  return !Array.isArray(methods) && Object.values(methods).every((each) => typeof dataOf(each, "kind") === "string");
}

function membersOf(value: unknown): unknown[] {
  if (!isObject(value)) return [];
  // A namespace that was compiled to CommonJS has a getter for each export.
  if (dataOf(value, "__esModule") === true) return Object.values(value);
  const isContainer = Array.isArray(value) || [null, Object.prototype].includes(Object.getPrototypeOf(value) as object);
  return isContainer ? Object.keys(value).map((key) => dataOf(value, key)) : [];
}

/** Reads an own property without running its getter, which in a module's settings may throw. */
function dataOf(value: unknown, key: string): unknown {
  return isObject(value) ? Object.getOwnPropertyDescriptor(value, key)?.value : undefined;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
