import type { Method } from "@pipit/core";
import { ProtocolFault } from "@pipit/connection/unstable";

/* Which frames a call of each kind has (wire protocol, the table of section "Streams"). */

/** Whether the terminal frame carries the one reply. */
export function hasOneReply({ kind }: Method): boolean {
  return kind === "unary" || kind === "client_stream";
}

/** The fault of a peer that sent a frame that calls of this kind do not have. */
export function misplaced(frame: string, { kind }: Method): ProtocolFault {
  return new ProtocolFault(`${frame} on a ${kind} call`);
}
