import type { SessionLimits } from "@pipit/core";
import type { MemoryAccount } from "@pipit/connection/unstable";

/**
 * Why a long or compressed message must be rejected; undefined if it is within the limits.
 *
 * @param begunBytes the announced sizes of the connection's other partly received messages
 * @param totalBytes the size of the message after reassembly and decompression
 * @param chunkedBytes the bytes that follow in chunks
 */
export function reassemblyExcess(
  memory: MemoryAccount,
  { maxMessageBytes, maxReceiveMessageBytes: maxBytes = maxMessageBytes }: SessionLimits,
  begunBytes: number,
  totalBytes: number,
  chunkedBytes: number,
): string | undefined {
  if (totalBytes > maxBytes) {
    const option = maxBytes === maxMessageBytes ? "maxMessageBytes" : "maxReceiveMessageBytes";
    const bound = `at most ${maxBytes} are accepted (limits.${option} of the receiver)`;
    return `Message of ${totalBytes} bytes: ${bound}`;
  }
  // Chunks of all begun messages share the socket, so the receiver cannot make only some of them wait.
  if (!memory.mayBegin(begunBytes, chunkedBytes)) {
    const bound = `at most ${memory.maxPartialBytes} are held (limits.maxReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes plus ${begunBytes} partly received bytes: ${bound}`;
  }
  if (memory.exceedsReplyLimit(chunkedBytes)) {
    const bound = `at most ${memory.limitBytes} are held (limits.maxProcessReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes plus the partly received bytes of all connections: ${bound}`;
  }
  return undefined;
}
