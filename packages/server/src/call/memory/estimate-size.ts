import { proxyTest } from "../../validation/proxy-test.ts";

const scalarBytes = 8;
/** The heap of a string or an object without its contents, with the reference to it. */
const stringBytes = 24;
const objectBytes = 48;

/** Bounds the time and memory of one estimate. An entity may link to a store with millions of rows. */
const maxObjects = 1_000_000;

/** How many objects one estimate adds to {@link counted}, whose entries live as long as their objects. */
const maxRememberedObjects = 100_000;

/** A longer key counts as the data of a dictionary. The field names of structs are shared, and take no memory. */
const maxNameLength = 32;

/**
 * The objects that earlier estimates have visited. A broadcast's event takes its memory once, however many streams hold it.
 * So does an index that every entity links to, and listing its keys for each item would block the process.
 */
const counted = /* @__PURE__ */ new WeakSet<object>();

/** The prototypes of objects that hide no data. */
const plainPrototypes = /* @__PURE__ */ new Set<unknown>([
  null,
  Object.prototype,
  Array.prototype,
  Map.prototype,
  Set.prototype,
  // oxlint-disable-next-line no-restricted-globals -- only the prototype, not the time
  Date.prototype,
]);

/** What a value takes. */
export interface Size {
  /** Its text, bytes and numbers, which is about its encoded size. */
  bytes: number;
  /**
   * Its part of the heap: with the objects that hold the data, and without byte strings, which are outside the heap.
   * Infinity if it has too many objects to measure.
   */
  heapBytes: number;
  /** Whether it may have data that was not measured: it contains a getter, a function, a Proxy or an instance of a class. */
  isOpaque: boolean;
}

/** The state of one estimate. */
interface Walk extends Size {
  /** The objects that are still to be measured. Recursion would overflow the stack on a linked list. */
  readonly pending: object[];
  /** The objects that no earlier estimate has visited, including the deferred ones. */
  objectCount: number;
  readonly maxCount: number;
  /** The objects beyond {@link maxRememberedObjects}, which only this estimate remembers. They are measured last. */
  deferred: Set<object> | undefined;
}

/**
 * Estimates the memory that a value adds to those estimated before. It visits every element, since a sample says nothing
 * about the others, and takes linear time. It runs no getter of a field, and no trap of a Proxy.
 *
 * @param maxHeapBytes the size above which the caller needs no exact result
 */
export function estimateSize(value: unknown, maxHeapBytes: number = Number.POSITIVE_INFINITY): Size {
  // A runtime without Node's modules does not report its memory either, so no reply is refused there.
  if (proxyTest() === undefined) return { bytes: 0, heapBytes: 0, isOpaque: false };
  const maxCount = Math.min(maxObjects, Math.max(maxRememberedObjects, maxHeapBytes / objectBytes));
  const pending: object[] = [];
  const walk: Walk = {
    bytes: 0,
    heapBytes: 0,
    isOpaque: false,
    pending,
    objectCount: 0,
    maxCount,
    deferred: undefined,
  };
  add(walk, value);
  for (let object = pending.pop(); object !== undefined; object = pending.pop()) measure(walk, object);
  // The deferred objects may be a store that the value links to, so they take heap, but do not count as bytes to send.
  const { bytes, isOpaque } = walk;
  // The loop also reaches the objects that it adds to the set.
  for (const object of walk.deferred ?? []) {
    if (walk.objectCount > maxCount) break;
    measure(walk, object);
  }
  if (walk.objectCount > maxCount) return { bytes, heapBytes: Number.POSITIVE_INFINITY, isOpaque };
  return { bytes, heapBytes: walk.heapBytes, isOpaque: walk.isOpaque };
}

function add(walk: Walk, value: unknown): void {
  if (typeof value === "string") grow(walk, value.length, stringBytes + value.length);
  else if (typeof value !== "object" || value === null || counted.has(value) || walk.deferred?.has(value) === true)
    grow(walk, scalarBytes, scalarBytes);
  else if (++walk.objectCount <= maxRememberedObjects) {
    counted.add(value);
    walk.pending.push(value);
  } else if (walk.objectCount <= walk.maxCount) (walk.deferred ??= new Set()).add(value);
}

function measure(walk: Walk, object: object): void {
  if (proxyTest()?.(object) === true) {
    walk.isOpaque = true;
    return grow(walk, scalarBytes, scalarBytes);
  }
  grow(walk, 0, objectBytes);
  walk.isOpaque ||= !plainPrototypes.has(Object.getPrototypeOf(object)) && !ArrayBuffer.isView(object);
  try {
    addContents(walk, object);
  } catch {
    // For example, the object only inherits from Map. The rest of the value still counts.
  }
}

/** Uses no iterator of a subclass, which might load or consume its elements. */
function addContents(walk: Walk, object: object): void {
  if (Array.isArray(object)) addElements(walk, object);
  else if (ArrayBuffer.isView(object) || object instanceof ArrayBuffer) grow(walk, object.byteLength, 0);
  else if (object instanceof Set) Set.prototype.forEach.call(object, (element) => add(walk, element));
  else if (object instanceof Map) {
    Map.prototype.forEach.call(object, (value, key) => {
      grow(walk, 0, objectBytes);
      add(walk, key);
      add(walk, value);
    });
  } else addFields(walk, object, Object.keys(object));
}

function addElements(walk: Walk, list: readonly unknown[]): void {
  for (let index = 0, { length } = list; index < length; index++) {
    const element = list[index];
    // A sparse array, such as an index by id, can be billions of times as long as it has elements.
    if (element === undefined && !(index in list)) return addFields(walk, list, Object.keys(list).slice(index));
    add(walk, element);
  }
}

function addFields(walk: Walk, object: object, keys: readonly string[]): void {
  for (const key of keys) {
    if (key.length > maxNameLength) add(walk, key);
    const field = Object.getOwnPropertyDescriptor(object, key);
    walk.isOpaque ||= field?.get !== undefined || typeof field?.value === "function";
    add(walk, field?.value);
  }
}

function grow(size: Size, bytes: number, heapBytes: number): void {
  size.bytes += bytes;
  size.heapBytes += heapBytes;
}
