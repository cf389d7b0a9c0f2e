import { UnaryClientCall } from "@pipit/connection/unstable";
import type { OutgoingCall } from "@pipit/core";
import { maxSlots } from "../format/datagram.ts";

/** A call on the client, with the header of its request. Its `id` is its position among the connection's open calls. */
export class UdpClientCall extends UnaryClientCall {
  readonly session: bigint;
  readonly slot: number;
  sequence: number;
  /** Each call has its own token: one that an earlier server process may have run must not get the next one's. */
  token: bigint;
  /** The request as it was first sent. */
  datagram: Uint8Array | undefined = undefined;
  transmissions = 0;
  firstSentMs = 0;
  retransmitAtMs = 0;

  constructor(
    owner: { readonly session: bigint; readonly token: bigint; cancel(call: UdpClientCall): void },
    call: OutgoingCall,
    index: number,
    sequence: number,
  ) {
    // A later call reuses the position, so a cancellation must name the call itself.
    super({ cancel: () => owner.cancel(this) }, index, call);
    this.session = owner.session;
    this.slot = call.method.kind === "oneway" ? maxSlots : index;
    this.sequence = sequence;
    this.token = owner.token;
  }
}
