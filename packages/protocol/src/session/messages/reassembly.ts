import type { SessionLimits } from "@pipit/core";
import type { HeldBytes } from "@pipit/connection/unstable";

/**
 * Why a long or packed message must be refused, or undefined if there is room for it.
 *
 * @param held memory of the connection's other unfinished messages
 * @param totalBytes size of the message, complete and unpacked
 * @param bytes memory that it needs until then
 */
export function reassemblyExcess(
  held: HeldBytes,
  limits: SessionLimits,
  totalBytes: number,
  bytes: number,
): string | undefined {
  const { maxMessageBytes, maxReassemblyBytes, maxProcessReassemblyBytes } = limits;
  const { heldBytes, pool } = held;
  if (totalBytes > maxMessageBytes)
    return `Message of ${totalBytes} bytes: at most ${maxMessageBytes} are accepted (limits.maxMessageBytes of the receiver)`;
  if (heldBytes + bytes > maxReassemblyBytes) {
    const bound = `at most ${maxReassemblyBytes} are held (limits.maxReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes beside ${heldBytes} bytes of unfinished ones: ${bound}`;
  }
  if (pool.heldBytes + bytes > maxProcessReassemblyBytes) {
    const bound = `at most ${maxProcessReassemblyBytes} are held (limits.maxProcessReassemblyBytes of the receiver)`;
    return `Message of ${totalBytes} bytes beside ${pool.heldBytes} bytes of unfinished ones of all connections: ${bound}`;
  }
  return undefined;
}
