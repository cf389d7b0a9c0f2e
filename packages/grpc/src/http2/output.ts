import { Writer } from "@pipit/codec";
import type { ByteStream } from "@pipit/core";
import { slabBytes, type SlabPool } from "@pipit/connection/unstable";
import type { DataQueue } from "./data-queue.ts";

/** Encodes a message. Every codec does. */
export interface MessageEncoder {
  encodeTo(writer: Writer, message: unknown): void;
}

/** The value of `writer` while there is no slab. Nothing is ever written to it. */
const nowhere = new Writer(0);

/**
 * Bytes of requests (client) or replies (server) after which the first part of a turn's output is written before the turn ends, so that both
 * ends work at the same time. The client's parts are larger: the server answers each part in a turn of its own.
 */
const firstPartBytes = { client: 32 * 1024, server: 4 * 1024 } as const;

/** Each further part of a turn is this many times as long, so that even a long turn needs few writes. */
const partGrowth = 4;

/** DATA of long messages is written only while the socket holds fewer unsent bytes, so that a small frame never waits for much. */
export const maxSocketBytes: number = 128 * 1024;

/** DATA of long messages that is given to the socket at once. */
const mostAtOnceBytes = 256 * 1024;

/**
 * Everything that a connection sends. Frames are written straight into a slab, a large buffer that is flushed once per turn of the event
 * loop. Long messages follow from the {@link DataQueue}.
 *
 * Encoding a message may run users' code (getters), which may make a call on this very connection. What that writes is appended after the
 * frame of the outer message.
 */
export class Output {
  /** Where frames are written after {@link reserve}. Encoding a message may replace it. */
  writer: Writer = nowhere;
  readonly #pool: SlabPool;
  readonly #queue: DataQueue;
  readonly #scheduleFlush: () => void;
  readonly #firstPartBytes: number;
  #partBytes: number;
  #stream: ByteStream | undefined;
  /** Writers for calls that are made while a message is being encoded, by depth. */
  readonly #inner: Writer[] = [];
  #depth = 0;
  /** A slab whose bytes the socket is given, and that may be reused when it has copied them. */
  #lent: Writer | undefined;
  #scheduled = false;
  #closed = false;

  constructor(pool: SlabPool, queue: DataQueue, end: "client" | "server", scheduleFlush: () => void) {
    this.#pool = pool;
    this.#queue = queue;
    this.#scheduleFlush = scheduleFlush;
    this.#firstPartBytes = firstPartBytes[end];
    this.#partBytes = this.#firstPartBytes;
  }

  /** Whether a message is being encoded. */
  get encoding(): boolean {
    return this.#depth > 0;
  }

  /** Unsent bytes that the socket holds. */
  get socketBytes(): number {
    return this.#stream?.unsentBytes ?? 0;
  }

  /** The byte stream is open: what was written goes there from now on. */
  attach(stream: ByteStream): void {
    this.#stream = stream;
    this.schedule();
  }

  /** Makes room for a frame, and returns {@link writer}. */
  reserve(bytes: number): Writer {
    const writer = this.writer === nowhere ? this.#open() : this.writer;
    writer.reserve(bytes);
    if (!this.#scheduled) this.schedule();
    return writer;
  }

  schedule(): void {
    if (this.#scheduled || this.#closed) return;
    this.#scheduled = true;
    this.#scheduleFlush();
  }

  /** Appends an encoded message to {@link writer}. @throws what the codec throws; some of it may be written then */
  encode(codec: MessageEncoder, message: unknown): void {
    const { writer } = this;
    this.writer = nowhere;
    this.#depth++;
    try {
      codec.encodeTo(writer, message);
    } finally {
      this.#depth--;
      this.writer = writer;
    }
  }

  /** Call it when the frame of an encoded message is complete: appends what was written meanwhile. */
  appendInner(): void {
    if (this.#inner.length > 0) this.#appendInner();
  }

  #appendInner(): void {
    const inner = this.#inner[this.#depth];
    if (inner === undefined || inner.pos === 0) return;
    const writer = this.reserve(inner.pos);
    writer.bytes.set(inner.bytes.subarray(0, inner.pos), writer.pos);
    writer.pos += inner.pos;
    inner.pos = 0;
  }

  /** Removes what was written from `start` on and returns it; without a copy if it is long. */
  takeFrom(start: number): Uint8Array {
    const { writer } = this;
    const body = writer.bytes.subarray(start, writer.pos);
    if (this.#depth > 0 || body.length < slabBytes / 2) {
      writer.pos = start;
      return new Uint8Array(body);
    }
    const fresh = this.#pool.take();
    fresh.reserve(start);
    fresh.bytes.set(writer.bytes.subarray(0, start));
    fresh.pos = start;
    this.writer = fresh;
    return body;
  }

  /**
   * Call it before each message: flushes if there is enough for a part and the socket has written everything, or if the slab is full. A stream may
   * write for ever in one turn, and the socket's fill tells it to stop.
   */
  flushEarly(): void {
    if (this.writer.pos >= this.#partBytes) this.#flushPart();
  }

  #flushPart(): void {
    if (this.#depth > 0) return;
    const stream = this.#stream;
    if (stream === undefined || (stream.unsentBytes > 0 && this.writer.pos < slabBytes)) return;
    this.#partBytes = Math.min(this.#partBytes * partGrowth, slabBytes);
    const parts: Uint8Array[] = [];
    this.#takeSlab(parts);
    this.#write(stream, parts);
  }

  /** Writes everything to the socket. Call it at the end of the turn, and when the socket is empty again. */
  flush(): void {
    // A getter of the message that is being encoded has closed the connection. Half a frame must not be sent.
    if (this.#depth > 0) return;
    const stream = this.#stream;
    if (stream !== undefined) this.#writeAll(stream);
    this.#scheduled = false;
    this.#partBytes = this.#firstPartBytes;
  }

  /** Ends all output. What is not flushed is lost. */
  close(): void {
    this.#closed = true;
    this.#stream = undefined;
    if (this.#depth > 0 || this.writer === nowhere) return;
    this.#pool.give(this.writer);
    this.writer = nowhere;
  }

  #writeAll(stream: ByteStream): void {
    do {
      const parts: Uint8Array[] = [];
      this.#takeSlab(parts);
      let left = stream.unsentBytes < maxSocketBytes ? mostAtOnceBytes : 0;
      while (left > 0 && this.#queue.isReady) {
        left -= this.#queue.take(parts);
        this.#takeSlab(parts); // what ends the stream, and belongs after its last DATA
      }
      this.#write(stream, parts);
    } while (this.#queue.isReady && stream.unsentBytes < maxSocketBytes);
  }

  #write(stream: ByteStream, parts: readonly Uint8Array[]): void {
    const [first] = parts;
    if (first === undefined) return;
    if (parts.length === 1) stream.write(first);
    else stream.writeAll(parts);
    const lent = this.#lent;
    if (lent === undefined) return;
    this.#lent = undefined;
    if (stream.copiesWrites === true && stream.unsentBytes === 0) this.#pool.give(lent);
  }

  /** Appends what is in the slab to `parts`: a copy, so that the slab is free at once, or the slab itself if that is nearly full. */
  #takeSlab(parts: Uint8Array[]): void {
    const { writer } = this;
    if (writer === nowhere) return;
    this.writer = nowhere;
    if (writer.pos > slabBytes / 2 && this.#lent === undefined) {
      parts.push(writer.bytes.subarray(0, writer.pos));
      this.#lent = writer;
      return;
    }
    if (writer.pos > 0) parts.push(writer.take());
    this.#pool.give(writer);
  }

  #open(): Writer {
    this.writer = this.#depth > 0 ? (this.#inner[this.#depth - 1] ??= new Writer()) : this.#pool.take();
    return this.writer;
  }
}
