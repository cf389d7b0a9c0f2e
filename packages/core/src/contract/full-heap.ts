/** Decides whether the heap is too full for a large request to grow. Garbage never makes it full. */
import { type Collection, collectGarbage, oldGenerationBytes } from "../runtime/system-heap.ts";
import { heapStatistics } from "../runtime/system-runtime.ts";

/** Above this share of the old generation, with the reserve, garbage is collected. */
const suspectShare = 0.9;

/** The heap is full if it is still above this share afterwards. The gap keeps full collections rare. */
const fullShare = 0.85;

/**
 * The share that a validation may take even in a full heap, and so the reserve. A heap is therefore full from 80 %
 * on. V8 ends a process after four full collections in a row that leave more, so a request must not go on to cause them.
 */
export const freeGrowthShare = 0.05;

/** The JavaScript heap. Sizes are in bytes. */
export interface Heap {
  usedBytes(): number;
  /** The most that lasting values can take. */
  capacityBytes(): number;
  /** Returns false if the runtime cannot collect on demand. */
  collect(type: Collection): boolean;
}

let systemCapacityBytes = 0;

/** The heap of this thread. */
export const systemHeap: Heap = {
  usedBytes: () => heapStatistics().usedBytes,
  capacityBytes: () => (systemCapacityBytes ||= oldGenerationBytes(heapStatistics().limitBytes)),
  collect: collectGarbage,
};

/**
 * Whether the values in use leave no room for a request to go on. Runs a full collection before it returns true.
 *
 * @param hasGrown whether the request takes enough to be stopped. A collection can change that
 */
export function isHeapFull(heap: Heap, hasGrown = (): boolean => true): boolean {
  const capacityBytes = heap.capacityBytes();
  const reserveBytes = freeGrowthShare * capacityBytes;
  const isAbove = (share: number): boolean => hasGrown() && heap.usedBytes() + reserveBytes > share * capacityBytes;
  for (const type of ["minor", "major"] as const) {
    if (!isAbove(suspectShare) || !heap.collect(type)) return false;
  }
  return isAbove(fullShare);
}

/** Whether a request that has exceeded its estimated limit may get more rows. */
export function hasRoomForRows(): boolean {
  return !isHeapFull(systemHeap);
}
