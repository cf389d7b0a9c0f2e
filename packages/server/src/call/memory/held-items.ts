/*
 * Counts the stream items that a handler has produced, and that wait for their reader. They are unsent replies. But they
 * are not encoded yet, so they also take the heap, which can be far smaller than the limit on unsent replies.
 */
import { MemoryAccount, type UnsentReplies } from "@pipit/connection/internal";
import { type CallSource, RpcError } from "@pipit/core";
import { heapStatistics } from "@pipit/core/internal";
import { estimateSize, type Size } from "./estimate-size.ts";

/** An item that takes at most this much of the heap is always kept. */
const alwaysKeptHeapBytes = 4 * 1024;

const heapOfConnections = new WeakMap<CallSource, number>();
let heapOfProcess = 0;
let heapLimit = 0;

/**
 * Counts an item until the returned function is called. The items of a connection may take as much of a quarter of the
 * heap as is left, and so half of it.
 *
 * @param asReceived returns the item as its client will get it. Called only if the item may hide data
 * @returns an error instead if the server cannot afford to keep the item
 */
export function holdItem(source: CallSource, item: unknown, asReceived: () => unknown): (() => void) | RpcError {
  heapLimit ||= Math.floor(heapStatistics().limitBytes / 4);
  // The first item that links to a large cache is charged for all of it, and must leave room for other items.
  const maxHeapBytes = Math.floor(heapLimit / 4);
  const size = sizeOf(item, asReceived, maxHeapBytes);
  const { bytes } = size;
  const replies = unsentRepliesOf(source);
  const own = heapOfConnections.get(source) ?? 0;
  const heapBytes = Math.min(size.heapBytes, maxHeapBytes);
  if (heapBytes > alwaysKeptHeapBytes && own >= heapLimit - heapOfProcess) {
    return new RpcError(
      "resource_exhausted",
      `Too many stream items wait for their clients to read them: they may take ${heapLimit} bytes of the server's heap, and ` +
        "half of that for one connection. Open fewer streams at once, or raise the server's --max-old-space-size",
      { handled: "yes" },
    );
  }
  if (replies?.hasRoom(bytes) === false) return replies.refusal();
  function count(sign: 1 | -1): void {
    if (replies !== undefined) replies.heldBytes += sign * bytes;
    heapOfConnections.set(source, (heapOfConnections.get(source) ?? 0) + sign * heapBytes);
    heapOfProcess += sign * heapBytes;
  }
  count(1);
  return () => count(-1);
}

/** Only encoding finds the data behind getters and private fields, so an item that may have some is measured both ways. */
function sizeOf(item: unknown, asReceived: () => unknown, maxHeapBytes: number): Size {
  const size = estimateSize(item, maxHeapBytes);
  if (!size.isOpaque) return size;
  try {
    const { bytes, heapBytes } = estimateSize(asReceived(), maxHeapBytes);
    return { ...size, bytes: Math.max(size.bytes, bytes), heapBytes: Math.max(size.heapBytes, heapBytes) };
  } catch {
    // The stream fails with this error when the item is sent.
    return size;
  }
}

/** The unsent replies of a connection; undefined if its transport does not count them. */
export function unsentRepliesOf({ memory }: CallSource): UnsentReplies | undefined {
  return memory instanceof MemoryAccount ? memory.replies : undefined;
}
