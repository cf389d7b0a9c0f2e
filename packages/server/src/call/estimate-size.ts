/** How many elements of a collection are measured. The others are assumed to be like them. */
const sampleCount = 8;

/** How many objects one estimate visits, which bounds its time and the depth of its recursion. */
const maxObjects = 128;

const scalarBytes = 8;

/** A rough estimate of a value's encoded size, in bytes. It runs no getter, and counts a shared object once. */
export function estimateSize(value: unknown): number {
  try {
    return sizeOf(value, undefined);
  } catch {
    // A Proxy has thrown. If that matters, the encoder reports it.
    return 0;
  }
}

function sizeOf(value: unknown, visited: Set<object> | undefined): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return scalarBytes;
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return value.byteLength;
  const seen = visited ?? new Set<object>();
  if (seen.size >= maxObjects || seen.has(value)) return scalarBytes;
  seen.add(value);
  if (Array.isArray(value)) return sizeOfAll(value.length, value, seen);
  if (value instanceof Map || value instanceof Set) return sizeOfAll(value.size, value, seen);
  let bytes = 0;
  for (const key of Object.keys(value)) bytes += sizeOf(Object.getOwnPropertyDescriptor(value, key)?.value, seen);
  return bytes;
}

function sizeOfAll(count: number, elements: Iterable<unknown>, seen: Set<object>): number {
  let bytes = 0;
  let measured = 0;
  for (const element of elements) {
    bytes += sizeOf(element, seen);
    if (++measured === sampleCount) return Math.round((bytes * count) / measured);
  }
  return bytes;
}
