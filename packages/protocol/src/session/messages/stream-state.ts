import type { ReassemblyBuffer } from "@pipit/connection/unstable";
import type { BulkSend } from "../output/bulk-send.ts";
import type { StreamCredit } from "../flow/flow-control.ts";
import type { CompressionHeader, PendingCompression } from "./compression.ts";
import type { ReplyHeader } from "../frames/reply-header.ts";

/** A long message that is partly received. */
export interface Assembly {
  readonly buffer: ReassemblyBuffer;
  /** The total size of the partly received message in bytes, as announced by the peer. */
  readonly totalBytes: number;
  /** The flow-control credit that the message used; 0 for a single request or reply. */
  readonly charge: number;
  /** The algorithm and uncompressed size of the message, if it is compressed. */
  readonly packed: CompressionHeader | undefined;
}

/** A frame that arrived while an earlier message of its stream was being decompressed. */
export interface Waiting {
  /** The memory that this queued frame holds, in bytes. It counts in the memory budget. */
  readonly heldBytes: number;
  readonly read: () => void;
}

/** An open stream, on either side. */
export interface SessionStream {
  readonly id: number;
  /**
   * The stream's flow-control and reassembly state. Created on demand, since most calls are one small frame each way.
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
  /** The part of `unconsumed` that has been delivered, and counts in the memory budget. */
  deliveredBytes = 0;
  assembly: Assembly | undefined;
  /** Bytes still to be discarded of a rejected or dropped request or reply. The stream ends after them. */
  unwantedBytes = 0;
  /** The outgoing message in progress: waiting, with its frame not yet written, or being sent in chunks. */
  sending: PendingCompression | BulkSend | undefined;
  /** Frames queued behind an incoming message that is being decompressed, in order. Otherwise undefined. */
  arriving: Waiting[] | undefined;
  /** The optional fields of the reply's header (trailers and retries used), if it has any. */
  replyHeader: ReplyHeader | undefined;
  /** Callbacks that write the frames queued behind the stream's chunked or compressed message, in order. */
  afterSending: (() => void)[] | undefined;

  constructor(windowBytes: number) {
    this.receiveCredit = windowBytes;
    this.windowBytes = windowBytes;
  }
}
