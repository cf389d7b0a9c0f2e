// `#heap` outside of web pages.
import { heapStatistics as assumedHeap, type HeapStatistics } from "./assumed-heap.ts";
import { loadBuiltin, memoryLimitBytes, runtimeVersions } from "./system-runtime.ts";

let bunHeapLimitBytes: number | undefined;
let v8LimitBytes: number | undefined;

/** The used size of the JavaScript heap, and the size to which it may grow, of which several limits are a part. */
export function heapStatistics(): HeapStatistics {
  try {
    // Bun's `getHeapStatistics` visits every object, which takes 170 ms for two million. Its `memoryUsage` does not.
    if (bunHeapLimitBytes !== undefined) {
      const { memoryUsage } = loadBuiltin("node:process") as { memoryUsage: () => { heapUsed: number } };
      return { usedBytes: memoryUsage().heapUsed, limitBytes: bunHeapLimitBytes };
    }
    const v8 = loadBuiltin("node:v8") as { getHeapStatistics(): { used_heap_size: number; heap_size_limit: number } };
    const heap = v8.getHeapStatistics();
    const limitBytes = heap.heap_size_limit || assumedHeap().limitBytes;
    if ("bun" in runtimeVersions) bunHeapLimitBytes = limitBytes;
    return {
      usedBytes: heap.used_heap_size,
      limitBytes: bunHeapLimitBytes ?? (v8LimitBytes ??= usablePartOf(limitBytes)),
    };
  } catch {
    return assumedHeap();
  }
}

/**
 * The heap limit includes 96 MiB for V8's young generation, whatever `--max-old-space-size` says, unless the machine is
 * small. Lasting values cannot use that part, so a small heap counts without it, but at least as half.
 */
function usablePartOf(limitBytes: number): number {
  const youngBytes = 96 * 2 ** 20;
  const isSmall = limitBytes > youngBytes && limitBytes < 2 ** 29;
  return isSmall && memoryLimitBytes() > 2 ** 30 ? Math.max(limitBytes - youngBytes, limitBytes / 2) : limitBytes;
}
