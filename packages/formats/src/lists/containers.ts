import {
  chargeMemory,
  classNameOf,
  entryWords,
  expected,
  heavyWords,
  mapPairs,
  newSet,
  setElements,
  setEntry,
} from "@pipit/codec/internal";

/** The typed arrays that can represent a list of numbers. */
export type TypedArrayName =
  | "Int8Array"
  | "Uint8Array"
  | "Uint8ClampedArray"
  | "Int16Array"
  | "Uint16Array"
  | "Int32Array"
  | "Uint32Array"
  | "Float32Array"
  | "Float64Array"
  | "BigInt64Array"
  | "BigUint64Array";

/** The JavaScript type that holds a list's items. `entries` is a `Map`, sent as a list of key-value pairs. */
export type ListContainer = "array" | "set" | "entries" | TypedArrayName;

/** Returns the items of an array, `Set`, `Map` or typed array. Throws if `value` is not of the type `container`. */
export function itemsOf(container: ListContainer, value: unknown): ArrayLike<unknown> {
  switch (container) {
    case "array":
      return Array.isArray(value) ? value : expected("array", value);
    case "set":
      return setElements(value) ?? expected("set", value);
    case "entries": {
      const [keys, values] = mapPairs(value);
      return keys.map((key, i) => [key, values[i]]);
    }
    default:
      if (!ArrayBuffer.isView(value) || classNameOf(value) !== container) expected(container, value);
      return value as unknown as ArrayLike<unknown>;
  }
}

/** Converts a decoded list to the array, `Set`, `Map` or typed array that `container` names. A set drops duplicates. */
export function toContainer(container: ListContainer, items: unknown[]): unknown {
  switch (container) {
    case "array":
      return items;
    case "set":
      chargeMemory(heavyWords + items.length * entryWords);
      return newSet(items);
    case "entries": {
      chargeMemory(heavyWords + items.length * entryWords);
      const map = new Map<unknown, unknown>();
      for (const [key, value] of items as unknown[][]) setEntry(map, key, value);
      return map;
    }
    default:
      chargeMemory(heavyWords);
      return (globalThis as unknown as Record<string, { from(items: unknown[]): unknown }>)[container]?.from(items);
  }
}
