/**
 * Returns a copy of `object` with `changes` applied, at a tenth of the cost of `{ ...object, ...changes }`: V8 takes a
 * microsecond to add a property to an object that a spread has made.
 */
export function changed<T extends object, C extends object>(object: T, changes?: C): T & C {
  // `Object.assign` would make such a property, as from `JSON.parse`, the copy's prototype.
  if (Object.hasOwn(object, "__proto__")) return { ...object, ...changes } as T & C;
  return Object.assign({}, object, changes);
}
