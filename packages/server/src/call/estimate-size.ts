import { loadBuiltin } from "@pipit/core/internal";

/** How many elements of a collection are measured. The others are assumed to be like them. */
const sampleCount = 8;

/** How many objects one estimate visits, which bounds the depth of its recursion. */
const maxObjects = 128;

const scalarBytes = 8;

/**
 * The objects that any estimate has visited. A broadcast's event takes its memory once, however many streams hold it.
 * So does an index that every entity links to, and listing its keys for each item would block the process.
 */
const counted = /* @__PURE__ */ new WeakSet<object>();

/** How many more objects the current estimate may visit. */
let objectsLeft = 0;

let isProxy: ((value: object) => boolean) | undefined;

/** A rough estimate of the memory that a value adds to those estimated before, in bytes. It runs no getter of a field. */
export function estimateSize(value: unknown): number {
  objectsLeft = maxObjects;
  try {
    isProxy ??= (loadBuiltin("node:util") as { types: { isProxy: (value: object) => boolean } }).types.isProxy;
    return sizeOf(value);
  } catch {
    // A runtime without Node's modules does not report its memory either, so no reply is refused there.
    return 0;
  }
}

function sizeOf(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null || counted.has(value) || isProxy?.(value)) return scalarBytes;
  const isBytes = ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
  if (!isBytes && objectsLeft-- <= 0) return scalarBytes;
  counted.add(value);
  if (isBytes) return value.byteLength;
  // A subclass's own iterator might load or consume its elements.
  if (Array.isArray(value)) return sizeOfAll(value.length, Array.prototype.values.call(value));
  if (value instanceof Map) return sizeOfAll(value.size, Map.prototype.entries.call(value));
  if (value instanceof Set) return sizeOfAll(value.size, Set.prototype.values.call(value));
  let bytes = 0;
  for (const key of Object.keys(value)) bytes += sizeOf(Object.getOwnPropertyDescriptor(value, key)?.value);
  return bytes;
}

function sizeOfAll(count: number, elements: Iterable<unknown>): number {
  let bytes = 0;
  let measured = 0;
  for (const element of elements) {
    bytes += sizeOf(element);
    if (++measured === sampleCount) return Math.round((bytes * count) / measured);
  }
  return bytes;
}
