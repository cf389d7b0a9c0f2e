import type { BulkSend } from "../output/bulk-send.ts";
import type { StreamCredit } from "../flow/flow-control.ts";
import type { CompressionHeader, PendingCompression } from "./compression.ts";
import type { ReplyHeader } from "../frames/reply-header.ts";

/** A long message that is partly received. */
export interface Assembly {
  readonly bytes: Uint8Array;
  filled: number;
  /** The flow-control credit that the message used; 0 for a single request or reply. */
  readonly charge: number;
  /** Set if `bytes` are compressed. */
  readonly packed: CompressionHeader | undefined;
}

/** A frame that arrived while an earlier message of its stream was being decompressed. */
export interface Waiting {
  /** Bytes that the frame counts against the reassembly limits. */
  readonly heldBytes: number;
  readonly read: () => void;
}

/** An open stream, on either side. */
export interface SessionStream {
  readonly id: number;
  /**
   * Created for the first item, or long or compressed message. Most calls are one small frame each way, and need none.
   */
  state: StreamState | undefined;
}

/** The state of a stream with items or large messages: its flow-control credit, and the messages in progress. */
export class StreamState implements StreamCredit {
  sendBalance = 0;
  receiveCredit: number;
  windowBytes: number;
  renewedAtMs: number = Number.NEGATIVE_INFINITY;
  unreleased = 0;
  unconsumed = 0;
  assembly: Assembly | undefined;
  /** Bytes still to be skipped of the call's rejected or dropped message. The stream ends after them. */
  unwantedBytes = 0;
  /** The outgoing message in progress: being compressed, with its frame not yet written, or being sent in chunks. */
  sending: PendingCompression | BulkSend | undefined;
  /** Set while an incoming message is being decompressed: the frames that arrived after it, in order. */
  arriving: Waiting[] | undefined;
  /** The fields of the reply, if it has any. */
  replyHeader: ReplyHeader | undefined;
  /** Writes the frames that wait for the end of `sending`, in order. */
  afterSending: (() => void)[] | undefined;

  constructor(windowBytes: number) {
    this.receiveCredit = windowBytes;
    this.windowBytes = windowBytes;
  }
}
