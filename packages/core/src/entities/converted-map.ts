// Tested in map-keys.test.ts of packages/conformance.
import { isObject } from "../support/objects.ts";
import { EntityError } from "./entity-error.ts";

/**
 * Makes the `Map` that is sent in place of `original`. Two instances of one id have the same `toJSON`, and so become one key.
 *
 * @param entries the converted entries of `original`, in its order
 * @throws EntityError unless such keys have the same primitive or the same object as their value
 */
export function convertedMap(
  original: ReadonlyMap<unknown, unknown>,
  entries: readonly (readonly [unknown, unknown])[],
): Map<unknown, unknown> {
  const map = new Map(entries);
  if (map.size === entries.length) return map;
  // Reading the fields of an entity may run its lazy relations, so objects are compared by their identity before conversion.
  const originals = [...original.values()];
  const identities = entries.map(([key, value], i) => [key, isObject(value) ? originals[i] : value] as const);
  const kept = new Map(identities);
  if (identities.every(([key, identity]) => Object.is(identity, kept.get(key)))) return map;
  throw new EntityError(
    "Two keys of a Map would be sent as the same key, and their values are not identical. " +
      "An object with a toJSON is sent as that method's result, so use that result as the key, with one value for each",
  );
}
