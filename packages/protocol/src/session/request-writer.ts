import { copyBytes } from "@pipit/codec/internal";
import { rawMessages } from "@pipit/connection/unstable";
import type { OutgoingCall } from "@pipit/core";
import { writeVarint } from "./frames/bytes.ts";
import { type StreamAtClient, unwritten } from "./stream-at-client.ts";
import { BulkSend } from "./output/bulk-send.ts";
import type { Output } from "./output/output.ts";
import {
  bulkOf,
  type FrameStart,
  isSending,
  type OutgoingMessages,
  type SentType,
} from "./messages/outgoing-messages.ts";
import { lasting, RequestBatch } from "./request-batch.ts";
import { hasRequestFields, writeRequestFields } from "./frames/request-header.ts";
import { Flag, FrameType } from "./frames/constants.ts";

/** The type of a request that was encoded earlier: for a retry, before the connection was ready, or with its files. */
const alreadyEncoded: SentType = { codec: rawMessages, longBytes: 0 };

/** Writes the requests of a connection, and remembers their position so that a retry can send the same bytes. */
export class RequestWriter {
  readonly #output: Output;
  readonly #outgoing: OutgoingMessages<StreamAtClient>;
  /** The requests that are written and not yet flushed. */
  #batch: RequestBatch | undefined = undefined;
  /** The number of calls opened on this connection, as the server will count them. */
  #openedCount = 0;
  /** The write buffer offset of the flags byte in the most recently started request frame. */
  #flagsAt = 0;
  #closed = false;
  /** The largest metadata that may be sent, once the server's preface has said so. */
  maxMetadataBytes: number | undefined = undefined;

  constructor(output: Output, outgoing: OutgoingMessages<StreamAtClient>) {
    this.#output = output;
    this.#outgoing = outgoing;
  }

  /** The sequence number of the next call. After a go-away, it shows whether the server had accepted the call. */
  get nextOrdinal(): number {
    // A call started by a getter while another request is being encoded gets a number one too low, since its frame
    // comes second. After a go-away it may be reported as `maybe` handled although it was not. The opposite mistake
    // could send it twice.
    return this.#openedCount + 1;
  }

  /** Writes a call's request. @throws RpcError if it cannot be encoded or is too long; nothing is sent then */
  write(stream: StreamAtClient, call: OutgoingCall): void {
    const output = this.#output;
    const start = this.#begin(stream, call);
    const bodyStart = output.writer.pos;
    let size = 0;
    const { method, streamsInput, types } = stream.binding;
    const again = method.compress || this.#outgoing.isBusy ? this.#later(stream, call) : undefined;
    if (streamsInput) output.end(start);
    else {
      const type = call.requestBytes === undefined ? types.request : alreadyEncoded;
      size = this.#outgoing.write(stream, start, this.#flagsAt, type, call.requestBytes ?? call.request, again);
      if (isSending(stream)) return this.#rememberSending(stream);
      output.countSmall();
    }
    this.#openedCount++;
    this.#remember(stream, bodyStart, bodyStart + size);
  }

  /** Records that the write buffer was flushed as `bytes`, and returns the batch of requests that it contained. */
  takeBatch(bytes: Uint8Array): RequestBatch | undefined {
    const batch = this.#batch;
    if (batch === undefined) return undefined;
    this.#batch = undefined;
    batch.bytes = bytes;
    batch.isSent = true;
    return batch;
  }

  /** Ends request writing when the connection closes. Keeps `unsent`, the unflushed output, for retries. */
  close(unsent: Uint8Array): void {
    this.#closed = true;
    if (this.#batch !== undefined) this.#batch.bytes = unsent;
    this.#batch = undefined;
  }

  /** Copies the request of a long-lived call, so that the call does not keep the whole write buffer in memory. */
  keepCopy(stream: StreamAtClient): void {
    const { batch } = stream;
    if (batch?.isSent !== true) return;
    if (!stream.binding.streamsInput) stream.apart ??= this.take(stream);
    stream.batch = lasting;
  }

  /** Releases a call's encoded request, which no retry will need, while its stream waits for the server to end it. */
  forget(stream: StreamAtClient): void {
    stream.apart = undefined;
    stream.batch = lasting;
  }

  /** The encoded request of a call, as a copy that may be kept. */
  take(stream: StreamAtClient): Uint8Array | undefined {
    if (stream.apart instanceof BulkSend) stream.apart = stream.apart.body;
    if (stream.apart !== undefined || stream.batch === lasting) return stream.apart;
    const bytes = stream.batch?.bytes ?? (this.#closed ? undefined : this.#output.writer.bytes);
    return bytes && copyBytes(bytes, stream.bodyStart, stream.bodyEnd - stream.bodyStart);
  }

  /** Writes the header of a request frame, and returns the frame's offset. @throws RpcError if it is too long */
  #begin(stream: StreamAtClient, call: OutgoingCall): number {
    const output = this.#output;
    const start = output.begin(FrameType.request, stream.id);
    const { writer } = output;
    writeVarint(writer, stream.binding.number);
    const flagsAt = writer.pos;
    let flags: number = stream.binding.streamsInput ? 0 : Flag.message;
    writer.bytes[writer.pos++] = 0;
    const { leftMs } = call;
    if (leftMs !== Number.POSITIVE_INFINITY) {
      flags |= Flag.deadline;
      writeVarint(writer, Math.max(1, Math.ceil(leftMs)));
    }
    if (hasRequestFields(call)) {
      flags |= Flag.fields;
      this.#writeFields(start, call);
    }
    writer.bytes[flagsAt] = flags;
    this.#flagsAt = flagsAt;
    return start;
  }

  #writeFields(start: number, call: OutgoingCall): void {
    try {
      writeRequestFields(this.#output.writer, call, this.maxMetadataBytes);
    } catch (error) {
      this.#output.undo(start);
      throw error;
    }
  }

  #later(stream: StreamAtClient, call: OutgoingCall): () => FrameStart {
    return () => this.#beginCompressed(stream, call);
  }

  /** Starts the frame of a request that was held back, as for compression, and gives the call its sequence number. */
  #beginCompressed(stream: StreamAtClient, call: OutgoingCall): FrameStart {
    const start = this.#begin(stream, call);
    stream.ordinal = ++this.#openedCount;
    this.#addToBatch(stream);
    return { start, flagsAt: this.#flagsAt };
  }

  #remember(stream: StreamAtClient, bodyStart: number, bodyEnd: number): void {
    if (this.#output.direct) {
      stream.bodyStart = bodyStart;
      stream.bodyEnd = bodyEnd;
    } else stream.apart = copyBytes(this.#output.writer.bytes, bodyStart, bodyEnd - bodyStart);
    this.#addToBatch(stream);
  }

  /** Keeps a reference to a request that is being compressed or sent in chunks, so that a retry can resend it. */
  #rememberSending(stream: StreamAtClient): void {
    const bulk = bulkOf(stream);
    if (bulk === undefined) {
      stream.apart = stream.state?.sending?.body;
      stream.ordinal = unwritten;
      return;
    }
    this.#openedCount++;
    bulk.kept = true;
    stream.apart = bulk;
    this.#addToBatch(stream);
  }

  #addToBatch(stream: StreamAtClient): void {
    const batch = (this.#batch ??= new RequestBatch());
    stream.batch = batch;
    if (stream.binding.method.kind === "oneway") (batch.oneways ??= []).push(stream);
  }
}

/**
 * Whether the server may have run a call whose connection was lost: "no" if the request was not completely sent, or if
 * the server's go-away excluded the call. A go-away never excludes one-way calls.
 */
export function handledWhenLost(stream: StreamAtClient, acceptedCount: number): "no" | "maybe" {
  if (stream.batch?.isSent !== true) return "no";
  if (stream.ordinal > acceptedCount && stream.binding.method.kind !== "oneway") return "no";
  const bulk = bulkOf(stream);
  const isWhole = bulk === undefined || bulk.sent === bulk.body.length;
  return isWhole || stream.binding.streamsInput ? "maybe" : "no";
}
