type Port = InstanceType<typeof MessagePort>;

/** `ArrayBuffer.prototype.transfer`, which Node 20 does not have. */
interface Transferable {
  transfer?(length: number): unknown;
}

/** A closed `MessagePort`, which discards messages. Transferring a buffer to it frees the buffer on Node 20. */
let closedPort: Port | undefined;

/**
 * Frees the buffer of `bytes` immediately by detaching it. No other view of the buffer may be in use.
 *
 * Leaving read buffers to the garbage collector triggers a full mark about every 16 MiB. Memory freed immediately is
 * also reused for the next read while it is still in the CPU cache.
 */
export function freeMemory(bytes: Uint8Array<ArrayBuffer>): void {
  const memory: ArrayBuffer & Transferable = bytes.buffer;
  if (memory.transfer !== undefined) {
    memory.transfer(0);
    return;
  }
  // On Node 20, the only way to detach a buffer is to transfer it in a message that is discarded.
  closedPort ??= createClosedPort();
  closedPort.postMessage(undefined, [memory]);
}

function createClosedPort(): Port {
  const { port1 } = new MessageChannel();
  port1.close();
  return port1;
}
