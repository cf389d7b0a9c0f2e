import { type InboundFlow, MessageIntake, type MessageReceiver } from "@pipit/grpc/internal";
import { EnvelopeFlag, envelopePrefixBytes } from "../rules/envelope.ts";

/** Receives Connect's envelopes, which are gRPC's messages with more flags. */
export class EnvelopeIntake extends MessageIntake {
  readonly maxFlags: number;
  /** Whether the message that is delivered now ends the stream. */
  isAtEnd = false;
  /** Whether the message that is delivered now is a heartbeat. Its receiver resets this. */
  isAtHeartbeat = false;

  /** @param maxFlags the highest valid flags byte */
  constructor(receiver: MessageReceiver<InboundFlow, object>, maxFlags: number) {
    super(receiver);
    this.maxFlags = maxFlags;
  }

  override onMessage(bytes: Uint8Array, start: number, end: number, isCompressed: boolean): void {
    const flags = bytes[start - envelopePrefixBytes] as number;
    if (flags === EnvelopeFlag.heartbeat) this.afterMessages(() => (this.isAtHeartbeat = true));
    else if ((flags & EnvelopeFlag.endStream) !== 0) this.afterMessages(() => (this.isAtEnd = true));
    super.onMessage(bytes, start, end, isCompressed);
  }
}
