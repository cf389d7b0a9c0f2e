import { elementsOf } from "./java-classes.ts";
import { JavaList, JavaMap, JavaObject } from "./java-values.ts";

// Java does not send Guava's immutable collections as Hessian lists and maps. It sends the result of their
// `writeReplace` method: a "serialized form", which holds arrays of the elements, or another collection.

const guavaPackage = "com.google.common.collect.";

/** How many views may be nested, as in `map.inverse().keySet().asList()`. The limit also ends a cycle of references. */
const maxViews = 3;

/** The list, set or map that a serialized form of Guava stands for. Undefined for other values, and malformed forms. */
export function guavaCollection(sent: unknown, viewsLeft: number = maxViews): JavaList | JavaMap | undefined {
  if (!(sent instanceof JavaObject) || !sent.type.name.startsWith(guavaPackage)) return undefined;
  const items = (field: string): unknown[] | undefined => elementsOf(sent.get(field))?.items;
  const viewed = (field: string): unknown =>
    viewsLeft > 0 ? guavaCollection(sent.get(field), viewsLeft - 1) : undefined;
  switch (sent.type.name.slice(guavaPackage.length)) {
    case "ImmutableList$SerializedForm":
      return listOf(items("elements"));
    case "ImmutableSet$SerializedForm":
    case "ImmutableSortedSet$SerializedForm":
      return setOf(items("elements"));
    case "ImmutableEnumSet$EnumSerializedForm":
      return setOf(items("delegate"));
    case "ImmutableMap$SerializedForm":
    case "ImmutableSortedMap$SerializedForm":
    case "ImmutableBiMap$SerializedForm":
      return mapOf(items("keys"), items("values"));
    case "ImmutableEnumMap$EnumSerializedForm": {
      const map = asMap(sent.get("delegate"));
      return mapOf(map?.keys, map?.values);
    }
    case "ImmutableAsList$SerializedForm":
      return listOf(elementsOf(viewed("collection"))?.items);
    case "ImmutableMapKeySet$KeySetSerializedForm":
    case "RegularImmutableMap$KeySet$SerializedForm":
      return setOf(asMap(viewed("map"))?.keys);
    case "ImmutableMapValues$SerializedForm":
    case "RegularImmutableMap$Values$SerializedForm":
      return listOf(asMap(viewed("map"))?.values);
    case "RegularImmutableBiMap$InverseSerializedForm": {
      const map = asMap(viewed("forward"));
      return mapOf(map?.values, map?.keys);
    }
    default:
      return undefined;
  }
}

function asMap(sent: unknown): JavaMap | undefined {
  return sent instanceof JavaMap ? sent : undefined;
}

// Generated contracts write a collection back with its class, so these classes keep the order of the elements.

function listOf(items: unknown[] | undefined): JavaList | undefined {
  return items === undefined ? undefined : new JavaList(undefined, items);
}

function setOf(items: unknown[] | undefined): JavaList | undefined {
  return items === undefined ? undefined : new JavaList("java.util.LinkedHashSet", items);
}

function mapOf(keys: unknown[] | undefined, values: unknown[] | undefined): JavaMap | undefined {
  if (keys === undefined || keys.length !== values?.length) return undefined;
  return new JavaMap("java.util.LinkedHashMap", keys, values);
}
