import type { Writer } from "@pipit/codec";
import type { ByteStream } from "@pipit/core";
import { type MessageEncoder, slabBytes, WriteBuffer } from "@pipit/connection/unstable";
import { DataQueue } from "./data-queue.ts";
import { defaultMaxFrameBytes, Flag, frameHeadBytes, FrameType, putFrameHead, writeNumberFrame } from "./frames.ts";
import type { HeaderFields } from "./hpack-decoder.ts";
import { type HeaderBlock, HpackEncoder, writeLiterals } from "./hpack-encoder.ts";
import type { BodyEnd, Http2Stream } from "./http2-stream.ts";

/** DATA up to this size is written to the slab; longer data waits in the queue, where streams take turns. */
const mostSlabDataBytes = 32 * 1024;

const firstBatchBytes = { client: 32 * 1024, server: 4 * 1024 } as const;

/** Queued DATA is written only while the socket has fewer unsent bytes, so that small frames never wait long. */
const maxSocketBytes = 128 * 1024;

/** Bytes of queued DATA per write to the socket. */
const maxWriteBytes = 256 * 1024;

const noFields: HeaderFields = [];

/** What a sender asks of its session. */
export interface SenderHost {
  /** There is output: call {@link Http2Sender.flush} at the end of this turn. */
  scheduleFlush(): void;
  /** Our half of the stream is sent. */
  onLocalEnd(stream: Http2Stream): void;
  /** The owner has ended a stream that was closed before. */
  onEndedLate(stream: Http2Stream): void;
}

/** Writes the frames of one connection. */
export class Http2Sender {
  readonly queue: DataQueue;
  readonly encoder: HpackEncoder = new HpackEncoder();
  readonly #output: WriteBuffer;
  readonly #host: SenderHost;
  /** Streams whose producers wait for room. Made when there is one: an idle connection needs no set. */
  #blocked: Set<Http2Stream> | undefined = undefined;
  /** DATA frames that did not pass the queue. */
  #sentFrames = 0;

  constructor(end: "client" | "server", host: SenderHost) {
    this.#host = host;
    this.queue = new DataQueue((stream, bodyEnd) => this.#onSent(stream, bodyEnd));
    this.#output = new WriteBuffer(() => host.scheduleFlush(), {
      firstBatchBytes: firstBatchBytes[end],
      // A stream may write for ever in one turn. Only a full socket applies backpressure to it.
      maxBatchBytes: slabBytes,
    });
  }

  /** DATA frames sent so far. */
  get sentFrames(): number {
    return this.#sentFrames + this.queue.takenFrames;
  }

  /** Whether a message is being encoded, so that the connection must not be closed now. */
  get encoding(): boolean {
    return this.#output.isEncoding;
  }

  /** The byte stream is open: output can be sent. */
  attach(stream: ByteStream): void {
    this.#output.attach(stream);
    this.#output.schedule();
  }

  flush(): void {
    const output = this.#output;
    // If a getter of the message being encoded has closed the connection, the incomplete frame must not be sent.
    if (!output.isEncoding) {
      if (output.stream !== undefined) this.#writeAll(output.stream);
      output.endTurn();
    }
    if (this.#blocked !== undefined) this.#wakeAll(this.#blocked);
  }

  /** The peer takes more DATA. */
  onWindow(): void {
    if (this.queue.isReady) this.#output.schedule();
  }

  /** The stream is closed: forgets what it would have sent. */
  drop(stream: Http2Stream): void {
    if (stream.unsent !== undefined) this.queue.drop(stream);
    if (this.#blocked !== undefined) this.#blocked.delete(stream);
  }

  /** Ends all output. What is not flushed is lost. */
  close(): void {
    this.#output.close();
  }

  /**
   * Begins DATA of a stream. Then write to {@link writer} or {@link encode}, and end it by {@link endData} or {@link dropData}.
   *
   * @param skippedBytes left free at the beginning, to be filled in later
   */
  beginData(skippedBytes = 0): number {
    return this.#output.beginFrame(frameHeadBytes + skippedBytes);
  }

  /** The same as {@link sendHeaders} and {@link beginData} in one step, for a stream that is open and on which nothing was sent. */
  beginWhole(stream: Http2Stream, head: HeaderBlock, skippedBytes: number): number {
    this.#output.flushFullBatch();
    const encoded = this.encoder.encode(head);
    const { length } = encoded;
    if (length > defaultMaxFrameBytes) {
      this.#writeParts(stream.id, Uint8Array.from(encoded), 0);
      return this.beginData(skippedBytes);
    }
    const restBytes = frameHeadBytes + skippedBytes;
    const writer = this.#output.reserve(frameHeadBytes + length + restBytes);
    const { pos } = writer;
    const from = pos + frameHeadBytes;
    putFrameHead(writer.view, pos, length, FrameType.headers, Flag.endHeaders, stream.id);
    copyShort(encoded, writer.bytes, from);
    writer.pos = from + length + restBytes;
    return from + length;
  }

  /** Where the payload is written between `beginData` and `endData`. */
  get writer(): Writer {
    return this.#output.writer;
  }

  /** Appends an encoded message to the payload. @throws what the codec throws; then call {@link dropData} */
  encode(codec: MessageEncoder, message: unknown): void {
    this.#output.encode(codec, message, this.#output.writer);
  }

  /** Sends what was written since `start = beginData()`, as far as the peer's windows allow; the rest follows. */
  endData(stream: Http2Stream, start: number, isLast: boolean): void {
    const { writer } = this.#output;
    const length = writer.pos - start - frameHeadBytes;
    if (stream.closed || stream.localEnded) {
      writer.pos = start;
      if (isLast) this.endBody(stream);
    } else if (stream.unsent === undefined && this.#fits(stream, length)) {
      putFrameHead(writer.view, start, length, FrameType.data, isLast ? Flag.endStream : 0, stream.id);
      stream.sendWindow -= length;
      this.queue.connectionWindow -= length;
      this.#sentFrames++;
      if (isLast) this.#host.onLocalEnd(stream);
    } else {
      const data = this.#output.takeFrom(start + frameHeadBytes);
      this.#output.writer.pos = start;
      if (data.length > 0) this.queue.add(stream, data);
      if (isLast) this.endBody(stream);
    }
    this.#output.appendNested();
  }

  /** Removes what was written since `start = beginData()`. */
  dropData(start: number): void {
    this.#output.writer.pos = start;
    this.#output.appendNested();
  }

  /** Sends a header block; `isEnd`: nothing follows. `literals` are fields that differ in each call. */
  sendHeaders(stream: Http2Stream, block: HeaderBlock, literals: HeaderFields, isEnd: boolean): void {
    if (stream.closed) return isEnd ? this.#host.onEndedLate(stream) : undefined;
    this.writeHeaders(stream.id, block, literals, isEnd);
    if (isEnd) this.#host.onLocalEnd(stream);
  }

  /** Ends our half of the stream, after all of its data. `literals` are trailers that differ in each call. */
  endBody(stream: Http2Stream, trailers?: HeaderBlock, literals: HeaderFields = noFields): void {
    if (stream.closed) return this.#host.onEndedLate(stream);
    if (stream.localEnded) return;
    if (stream.unsent === undefined) return this.#writeEnd(stream, trailers, literals);
    stream.localEnded = true;
    stream.unsent.end = { trailers, literals };
  }

  /** Whether more data should be written now. If not, `onWritable` follows. */
  isWritable(stream: Http2Stream): boolean {
    if (stream.unsent === undefined && this.#socketBytes < maxSocketBytes) return true;
    if (!stream.closed) (this.#blocked ??= new Set()).add(stream);
    return false;
  }

  /** Makes room for a frame, and returns where it is written. */
  reserve(bytes: number): Writer {
    return this.#output.reserve(bytes);
  }

  /** Writes a header block, in several frames if it is long. */
  writeHeaders(streamId: number, block: HeaderBlock, literals: HeaderFields, isEnd: boolean): void {
    const encoded = this.encoder.encode(block);
    const { length } = encoded;
    const writer = this.#output.reserve(frameHeadBytes + length);
    const { pos: start } = writer;
    const from = start + frameHeadBytes;
    copyShort(encoded, writer.bytes, from);
    writer.pos = from + length;
    const flags = isEnd ? Flag.endStream | Flag.endHeaders : Flag.endHeaders;
    if (literals.length > 0 || length > defaultMaxFrameBytes) this.#finishHeaders(streamId, start, literals, flags);
    else putFrameHead(writer.view, start, length, FrameType.headers, flags, streamId);
  }

  /** Ends a header block that has fields of its own, or is too long for one frame. It begins after the head of its frame, at `start`. */
  #finishHeaders(streamId: number, start: number, literals: HeaderFields, flags: number): void {
    const { writer } = this.#output;
    const from = start + frameHeadBytes;
    writeLiterals(writer, literals);
    const size = writer.pos - from;
    if (size <= this.queue.maxFrameBytes) {
      return putFrameHead(writer.view, start, size, FrameType.headers, flags, streamId);
    }
    const whole = new Uint8Array(writer.bytes.subarray(from, writer.pos));
    writer.pos = start;
    this.#writeParts(streamId, whole, flags & ~Flag.endHeaders);
  }

  writeReset(streamId: number, code: number): void {
    writeNumberFrame(this.#output.reserve(0), FrameType.rstStream, streamId, code);
  }

  writeGoAway(lastStreamId: number, code: number, message = ""): void {
    const text = new TextEncoder().encode(message);
    const writer = this.#output.reserve(frameHeadBytes + 8 + text.length);
    const start = writer.pos;
    putFrameHead(writer.view, start, 8 + text.length, FrameType.goAway, 0, 0);
    writer.view.setUint32(start + frameHeadBytes, lastStreamId);
    writer.view.setUint32(start + frameHeadBytes + 4, code);
    writer.bytes.set(text, start + frameHeadBytes + 8);
    writer.pos = start + frameHeadBytes + 8 + text.length;
  }

  writePing(data: Uint8Array, start: number, flags: number): void {
    const writer = this.#output.reserve(frameHeadBytes + 8);
    putFrameHead(writer.view, writer.pos, 8, FrameType.ping, flags, 0);
    writer.bytes.set(data.subarray(start, start + 8), writer.pos + frameHeadBytes);
    writer.pos += frameHeadBytes + 8;
  }

  /** Writes a frame of a type that HTTP/2 does not have. Peers ignore those that they do not know. */
  writeExtension(type: number, streamId: number, payload: Uint8Array): void {
    const writer = this.#output.reserve(frameHeadBytes + payload.length);
    putFrameHead(writer.view, writer.pos, payload.length, type, 0, streamId);
    writer.bytes.set(payload, writer.pos + frameHeadBytes);
    writer.pos += frameHeadBytes + payload.length;
  }

  get #socketBytes(): number {
    return this.#output.stream?.unsentBytes ?? 0;
  }

  /** Writes the buffered frames, and queued DATA for as long as the socket accepts it. */
  #writeAll(stream: ByteStream): void {
    do {
      const parts: Uint8Array[] = [];
      this.#takeFrames(parts);
      let left = stream.unsentBytes < maxSocketBytes ? maxWriteBytes : 0;
      while (left > 0 && this.queue.isReady) {
        left -= this.queue.take(parts);
        this.#takeFrames(parts); // trailers, which must follow the last DATA of their stream
      }
      const slab = this.#output.claimViewedSlab();
      if (parts.length > 1) stream.writeAll(parts);
      else if (parts[0] !== undefined) stream.write(parts[0]);
      if (slab !== undefined) this.#output.recycle(slab, stream);
    } while (this.queue.isReady && stream.unsentBytes < maxSocketBytes);
  }

  #takeFrames(parts: Uint8Array[]): void {
    const frames = this.#output.take();
    if (frames !== undefined) parts.push(frames);
  }

  #fits(stream: Http2Stream, length: number): boolean {
    const { connectionWindow, maxFrameBytes } = this.queue;
    return (
      length <= stream.sendWindow &&
      length <= connectionWindow &&
      length <= maxFrameBytes &&
      length <= mostSlabDataBytes
    );
  }

  /** All data of the stream is written, and `end` follows. */
  #onSent(stream: Http2Stream, end: BodyEnd | undefined): void {
    if (end?.trailers !== undefined) this.#writeEnd(stream, end.trailers, end.literals);
    else if (end !== undefined) this.#host.onLocalEnd(stream); // the last DATA said so
  }

  #writeEnd(stream: Http2Stream, trailers: HeaderBlock | undefined, literals: HeaderFields): void {
    if (trailers !== undefined) this.writeHeaders(stream.id, trailers, literals, true);
    else {
      const writer = this.#output.reserve(frameHeadBytes);
      putFrameHead(writer.view, writer.pos, 0, FrameType.data, Flag.endStream, stream.id);
      writer.pos += frameHeadBytes;
    }
    this.#host.onLocalEnd(stream);
  }

  #writeParts(streamId: number, block: Uint8Array, headersFlags: number): void {
    const most = this.queue.maxFrameBytes;
    for (let pos = 0; pos < block.length; pos += most) {
      const part = block.subarray(pos, pos + most);
      const flags = (pos === 0 ? headersFlags : 0) | (pos + most >= block.length ? Flag.endHeaders : 0);
      const type = pos === 0 ? FrameType.headers : FrameType.continuation;
      const writer = this.#output.reserve(frameHeadBytes + part.length);
      putFrameHead(writer.view, writer.pos, part.length, type, flags, streamId);
      writer.bytes.set(part, writer.pos + frameHeadBytes);
      writer.pos += frameHeadBytes + part.length;
    }
  }

  #wakeAll(blocked: Set<Http2Stream>): void {
    if (this.#socketBytes >= maxSocketBytes) return;
    for (const stream of Array.from(blocked)) {
      if (stream.unsent !== undefined) continue;
      blocked.delete(stream);
      stream.handler?.onWritable();
    }
  }
}

/** A native call costs more than a short loop. */
function copyShort(from: readonly number[], to: Uint8Array, start: number): void {
  const { length } = from;
  if (length > 32) to.set(from, start);
  else for (let i = 0; i < length; i++) to[start + i] = from[i] as number;
}
