import { loadBuiltin } from "@pipit/core/internal";

/** How many elements of a collection are measured. The others are assumed to be like them. */
const sampleCount = 8;

/** How many objects one estimate visits, which bounds the depth of its recursion. */
const maxObjects = 128;

const scalarBytes = 8;
/** The heap of a string or an object without its contents, with the reference to it. */
const stringBytes = 24;
const objectBytes = 48;

/**
 * The objects that any estimate has visited. A broadcast's event takes its memory once, however many streams hold it.
 * So does an index that every entity links to, and listing its keys for each item would block the process.
 */
const counted = /* @__PURE__ */ new WeakSet<object>();

/** How many more objects the current estimate may visit. */
let objectsLeft = 0;

let isProxy: ((value: object) => boolean) | undefined;

/** What a value takes. */
export interface Size {
  /** Its text, bytes and numbers, which is about its encoded size. */
  bytes: number;
  /** Its part of the heap: with the objects that hold the data, and without byte strings, which are outside the heap. */
  heapBytes: number;
}

/** A rough estimate of the memory that a value adds to those estimated before. It runs no getter of a field. */
export function estimateSize(value: unknown): Size {
  objectsLeft = maxObjects;
  try {
    isProxy ??= (loadBuiltin("node:util") as { types: { isProxy: (value: object) => boolean } }).types.isProxy;
    return add({ bytes: 0, heapBytes: 0 }, value);
  } catch {
    // A runtime without Node's modules does not report its memory either, so no reply is refused there.
    return { bytes: 0, heapBytes: 0 };
  }
}

function add(size: Size, value: unknown): Size {
  if (typeof value === "string") return grow(size, value.length, stringBytes + value.length);
  if (typeof value !== "object" || value === null || counted.has(value) || isProxy?.(value))
    return grow(size, scalarBytes, scalarBytes);
  const isBytes = ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
  if (!isBytes && objectsLeft-- <= 0) return grow(size, scalarBytes, scalarBytes);
  counted.add(value);
  grow(size, isBytes ? value.byteLength : 0, objectBytes);
  if (isBytes) return size;
  // A subclass's own iterator might load or consume its elements.
  if (Array.isArray(value)) return addAll(size, value.length, Array.prototype.values.call(value));
  if (value instanceof Map) return addAll(size, value.size, Map.prototype.entries.call(value));
  if (value instanceof Set) return addAll(size, value.size, Set.prototype.values.call(value));
  for (const key of Object.keys(value)) add(size, Object.getOwnPropertyDescriptor(value, key)?.value);
  return size;
}

function addAll(size: Size, count: number, elements: Iterable<unknown>): Size {
  const sample = { bytes: 0, heapBytes: 0 };
  let measured = 0;
  for (const element of elements) {
    add(sample, element);
    if (++measured === sampleCount) break;
  }
  const factor = count / Math.max(1, measured);
  return grow(size, Math.round(sample.bytes * factor), Math.round(sample.heapBytes * factor));
}

function grow(size: Size, bytes: number, heapBytes: number): Size {
  size.bytes += bytes;
  size.heapBytes += heapBytes;
  return size;
}
