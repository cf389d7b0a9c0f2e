import { declaredSize } from "./compression.ts";

/** With this output limit, a message needs little memory, and the thread pool takes only a few at a time. */
const shortOutputBytes = 64 * 1024;

/** The output limit of the first attempt to decompress a message. If it is too low, try again with `maxBytes`. */
export function firstOutputLimit(compressed: Uint8Array, maxBytes: number): number {
  if (compressed.length >= shortOutputBytes / 2) return maxBytes;
  return Math.min(maxBytes, Math.max(shortOutputBytes, declaredSize(compressed)));
}
