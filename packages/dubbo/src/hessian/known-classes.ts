import type { JavaClass } from "./java-values.ts";

/** A cached class definition: its encoded bytes and the parsed class. */
interface Known {
  readonly size: number;
  readonly view: DataView;
  readonly type: JavaClass;
}

/** Number of slots in the process-wide cache of parsed Hessian class definitions. */
const slotCount = 256;
/** Maximum encoded size, in bytes, of a Hessian class definition that is cached. */
const maxBytes = 4096;

/**
 * Cache of parsed Hessian class definitions, indexed by a hash of the class name. It saves parsing, since every message
 * repeats the definitions that it needs, which are often larger than its values and rarely change.
 */
const slots: (Known | undefined)[] = [];

/** Returns the cache index for the encoded Hessian class definition at `start`, by hashing its class name. */
function slotOf(bytes: Uint8Array, start: number): number {
  const first = bytes[start] as number;
  const size = first < 0x20 ? first + 1 : 2 + (bytes[start + 1] as number);
  const end = Math.min(start + size, bytes.length);
  let hash = 0;
  for (let i = start; i < end; i++) hash = (hash * 31 + (bytes[i] as number)) | 0;
  return (hash ^ (hash >>> 16)) & (slotCount - 1);
}

/** Returns the already parsed Hessian class definition whose encoding is at `start`; undefined if it is not cached. */
export function findCachedClass(bytes: Uint8Array, view: DataView, start: number, end: number): Known | undefined {
  const known = slots[slotOf(bytes, start)];
  if (known === undefined || known.size > end - start) return undefined;
  const { view: expected, size } = known;
  let i = 0;
  for (; i + 4 <= size; i += 4) if (expected.getInt32(i) !== view.getInt32(start + i)) return undefined;
  for (; i < size; i++) if (expected.getInt8(i) !== view.getInt8(start + i)) return undefined;
  return known;
}

export function cacheClass(bytes: Uint8Array, start: number, end: number, type: JavaClass): void {
  const size = end - start;
  if (size > maxBytes) return;
  slots[slotOf(bytes, start)] = { size, view: new DataView(new Uint8Array(bytes.subarray(start, end)).buffer), type };
}
