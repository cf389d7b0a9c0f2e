import { CodecError, Writer } from "@pipit/codec";
import { type ByteStream, type Clock, RpcError } from "@pipit/core";
import { type MessageFormat, slabBytes, type SlabPool } from "@pipit/connection/unstable";
import { type MessageType, mostHeadBytes, writeHead } from "../protocol/message-head.ts";
import type { Style } from "../protocol/recognise.ts";

/** The value of the slab while there is none. Nothing is ever written to it. */
const nowhere = new Writer(0);

/**
 * Bytes of requests (client) or replies (server) after which the first part of a turn's output is written before the turn ends, so that both
 * ends work at the same time. The client's parts are larger: the server answers each part in a turn of its own.
 */
const firstPartBytes = { client: 32 * 1024, server: 4 * 1024 } as const;

/** Each further part of a turn is this many times as long, so that even a long turn needs few writes. */
const partGrowth = 4;

/** The call that a message belongs to. */
export interface MessageOwner {
  /** Name of the function, in UTF-8. */
  readonly name: Uint8Array;
  readonly seqid: number;
}

/**
 * Everything that a connection sends. Messages are written straight into a slab, a large buffer that is flushed once per turn of the event loop.
 *
 * Encoding a message may run users' code (getters), which may make a call on this very connection. Its message follows the outer one.
 */
export class MessageOutput {
  readonly #stream: ByteStream;
  readonly #pool: SlabPool;
  readonly #clock: Clock;
  readonly #maxMessageBytes: number;
  readonly #firstPartBytes: number;
  #partBytes: number;
  #slab: Writer = nowhere;
  /** Messages that were written while another one was being encoded. */
  readonly #inner: Uint8Array[] = [];
  #isEncoding = false;
  #isScheduled = false;

  constructor(stream: ByteStream, pool: SlabPool, clock: Clock, end: "client" | "server", maxMessageBytes: number) {
    this.#stream = stream;
    this.#pool = pool;
    this.#clock = clock;
    this.#maxMessageBytes = maxMessageBytes;
    this.#firstPartBytes = this.#partBytes = firstPartBytes[end];
  }

  /**
   * Writes a message.
   *
   * @throws RpcError `code` when it does not encode, `resource_exhausted` when it is too long; nothing of it was sent then
   */
  write(
    { protocol, isFramed }: Style,
    type: MessageType,
    { name, seqid }: MessageOwner,
    format: MessageFormat,
    value: unknown,
    code: "invalid_argument" | "internal",
  ): void {
    const isInner = this.#isEncoding;
    if (!this.#isScheduled) this.#schedule();
    if (!isInner) this.#flushEarly();
    const writer = isInner ? new Writer() : this.#open();
    const start = writer.pos;
    writer.reserve(4 + mostHeadBytes(name));
    if (isFramed) writer.pos += 4;
    writer.pos = writeHead(writer, protocol, type, name, seqid);
    this.#isEncoding = true;
    try {
      format.encodeTo(writer, value);
      const size = writer.pos - start - (isFramed ? 4 : 0);
      if (size > this.#maxMessageBytes) this.#refuse(size);
      if (isFramed) writer.view.setInt32(start, size);
    } catch (error) {
      writer.pos = start;
      throw error instanceof CodecError ? new RpcError(code, error.message, { cause: error, handled: "no" }) : error;
    } finally {
      this.#isEncoding = isInner;
      if (isInner) this.#inner.push(writer.take());
      else if (this.#inner.length > 0) this.#appendInner(writer);
    }
  }

  #refuse(size: number): never {
    const text = `Message of ${size} bytes: at most ${this.#maxMessageBytes} can be sent (limits.maxMessageBytes)`;
    throw new RpcError("resource_exhausted", text, { handled: "no" });
  }

  /** Writes everything to the socket. Called at the end of the turn. */
  flush(): void {
    // A getter of the message that is being encoded has closed the connection. Half a message must not be sent.
    if (this.#isEncoding) return;
    this.#isScheduled = false;
    this.#partBytes = this.#firstPartBytes;
    this.#flushSlab();
  }

  #open(): Writer {
    if (this.#slab === nowhere) this.#slab = this.#pool.take();
    return this.#slab;
  }

  #appendInner(writer: Writer): void {
    for (const bytes of this.#inner.splice(0)) {
      writer.reserve(bytes.length);
      writer.bytes.set(bytes, writer.pos);
      writer.pos += bytes.length;
    }
  }

  #schedule(): void {
    this.#isScheduled = true;
    this.#clock.soon(() => this.flush());
  }

  #flushEarly(): void {
    if (this.#slab.pos < this.#partBytes || this.#stream.unsentBytes > 0) return;
    this.#partBytes *= partGrowth;
    this.#flushSlab();
  }

  #flushSlab(): void {
    const slab = this.#slab;
    if (slab === nowhere) return;
    this.#slab = nowhere;
    const stream = this.#stream;
    if (slab.pos <= slabBytes / 2) {
      // A copy of the right size is cheap, and frees the slab at once.
      if (slab.pos > 0) stream.write(slab.take());
      return this.#pool.give(slab);
    }
    stream.write(slab.bytes.subarray(0, slab.pos));
    if (stream.copiesWrites === true && stream.unsentBytes === 0) this.#pool.give(slab);
  }
}
