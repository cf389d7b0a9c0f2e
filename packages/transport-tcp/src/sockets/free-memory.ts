/**
 * Frees the buffer of `bytes` immediately by detaching it. No other view of the buffer may be in use.
 *
 * Leaving read buffers to the garbage collector triggers a full mark about every 16 MiB. Memory freed immediately is
 * also reused for the next read while it is still in the CPU cache.
 */
export function freeMemory(bytes: Uint8Array<ArrayBuffer>): void {
  bytes.buffer.transfer(0);
}
