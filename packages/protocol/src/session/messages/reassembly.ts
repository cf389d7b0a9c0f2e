import type { SessionLimits } from "@pipit/core";
import type { HeldBytes } from "@pipit/connection/unstable";

/**
 * Why a long or compressed message must be rejected; undefined if it is within the limits.
 *
 * @param held memory held for the connection's other partly received messages
 * @param totalBytes the size of the message after reassembly and decompression
 * @param bytes memory that the message needs until then
 */
export function reassemblyExcess(
  held: HeldBytes,
  limits: SessionLimits,
  totalBytes: number,
  bytes: number,
): string | undefined {
  const { maxMessageBytes, maxReassemblyBytes, maxProcessReassemblyBytes } = limits;
  const { heldBytes, pool } = held;
  if (totalBytes > maxMessageBytes) {
    const bound = `at most ${maxMessageBytes} are accepted (limits.maxMessageBytes of the receiver)`;
    return `Message of ${totalBytes} bytes: ${bound}`;
  }
  if (heldBytes + bytes > maxReassemblyBytes) {
    const bound = `at most ${maxReassemblyBytes} are held (limits.maxReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes plus ${heldBytes} partly received bytes: ${bound}`;
  }
  if (pool.heldBytes + bytes > maxProcessReassemblyBytes) {
    const bound = `at most ${maxProcessReassemblyBytes} are held (limits.maxProcessReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes plus ${pool.heldBytes} partly received bytes of all connections: ${bound}`;
  }
  return undefined;
}
