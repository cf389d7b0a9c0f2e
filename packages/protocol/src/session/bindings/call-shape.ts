import type { Method } from "@pipit/core";
import { ProtocolFault } from "@pipit/connection/internal";

// The frames that each kind of call has (specification, the table in "Streams").

/** Whether the method returns a single reply (unary or client streaming), sent in the call's last frame. */
export function hasOneReply({ kind }: Method): boolean {
  return kind === "unary" || kind === "client_stream";
}

/** The protocol error for a frame that is not allowed on a call of this kind. */
export function misplaced(frame: string, { kind }: Method): ProtocolFault {
  return new ProtocolFault(`${frame} on a ${kind} call`);
}
