import { Writer } from "@pipit/codec";
import { appendBytes, copyBytes } from "@pipit/codec/internal";
import { type ByteStream, RpcError } from "@pipit/core";
import { slabBytes, SlabPool } from "./slab-pool.ts";

/** Encodes a message. Every codec implements this. */
export interface MessageEncoder {
  encodeTo(writer: Writer, message: unknown): void;
}

/** Options of a {@link WriteBuffer}. */
export interface WriteBufferOptions {
  /**
   * Bytes after which the first batch of a turn is written before the turn ends, so that both peers work at the same
   * time. Clients should use larger batches: the server answers each batch in a turn of its own, and each answer
   * starts a turn at the client, so small batches would make all turns small.
   */
  readonly firstBatchBytes: number;
  /** Bytes after which a batch is written even if the socket still has unsent data. Default: no limit. */
  readonly maxBatchBytes?: number | undefined;
  /** The source of slabs. Default: one pool for the whole process. */
  readonly pool?: SlabPool | undefined;
}

/** Each further batch of a turn is this many times as large, so that even a long turn needs few writes. */
const batchGrowth = 4;

/** A slab with at most this many bytes is copied when flushed: the copy is cheap, and frees the slab at once. */
export const maxCopiedBytes: number = slabBytes / 2;

/** Placeholder while the buffer has no slab. Nothing is ever written to it. */
const noSlab = new Writer(0);

const processPool = new SlabPool();

/**
 * Buffers the outgoing frames of a connection. Frames are encoded straight into a slab, a large pooled buffer that is
 * flushed once per turn of the event loop.
 *
 * Encoding a message may run user code (getters), which may start a call on the same connection. So each level of
 * nested encoding has its own writer, whose frames are appended after the frame of the outer level.
 *
 * Protocols hold a `WriteBuffer` and do not extend it, so that its methods stay monomorphic.
 */
export class WriteBuffer {
  /** The target of the current frame. Encoding may replace it. A plain field, since each frame reads it often. */
  writer: Writer = noSlab;
  /** The socket. Undefined before {@link attach} and after {@link close}. */
  stream: ByteStream | undefined = undefined;
  /** Whether the next slab is a large one, for a connection that carries only bulk data. */
  usesLargeSlabs = false;
  readonly #pool: SlabPool;
  readonly #scheduleFlush: () => void;
  readonly #firstBatchBytes: number;
  readonly #maxBatchBytes: number | undefined;
  #batchBytes: number;
  /** The slab of this turn. Equals {@link writer}, except while a message is being encoded. */
  #slab: Writer = noSlab;
  /** The slab of which {@link take} has returned a view. */
  #viewed: Writer | undefined = undefined;
  /** Writers for frames that are written while a message is being encoded, by depth. */
  readonly #nested: Writer[] = [];
  /** Number of messages that are being encoded, one inside the other. */
  #depth = 0;
  #isScheduled = false;
  #isClosed = false;

  /** @param scheduleFlush must arrange a call of {@link flush} (or {@link endTurn}) at the end of the current turn */
  constructor(scheduleFlush: () => void, { firstBatchBytes, maxBatchBytes, pool = processPool }: WriteBufferOptions) {
    this.#pool = pool;
    this.#scheduleFlush = scheduleFlush;
    this.#firstBatchBytes = this.#batchBytes = firstBatchBytes;
    this.#maxBatchBytes = maxBatchBytes;
  }

  /** Whether a message is being encoded. The buffer then ends in an incomplete frame, and must not be flushed. */
  get isEncoding(): boolean {
    return this.#depth > 0;
  }

  /** Whether a flush is scheduled. */
  get isScheduled(): boolean {
    return this.#isScheduled;
  }

  /** Sets the socket. Frames that were written before are sent with the next flush. */
  attach(stream: ByteStream): void {
    this.stream = stream;
    if (this.#slab !== noSlab) this.schedule();
  }

  /** Schedules a flush for the end of this turn. */
  schedule(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    this.#scheduleFlush();
  }

  /** Returns {@link writer} with capacity for `bytes` more bytes. Does not schedule a flush. */
  open(bytes: number): Writer {
    const writer = this.writer === noSlab ? this.#openWriter() : this.writer;
    writer.reserve(bytes);
    return writer;
  }

  /** Like {@link open}, and schedules a flush. */
  reserve(bytes: number): Writer {
    if (!this.#isScheduled) this.schedule();
    return this.open(bytes);
  }

  /** Appends complete frames, or a connection preface. */
  append(bytes: Uint8Array): void {
    appendBytes(this.reserve(0), bytes);
  }

  /** Begins a frame, skipping `headerBytes` for the caller to fill in. Returns the position of the frame. */
  beginFrame(headerBytes: number): number {
    this.flushFullBatch();
    const writer = this.reserve(headerBytes);
    const start = writer.pos;
    writer.pos = start + headerBytes;
    return start;
  }

  /**
   * Completes the frame at `start` with an encoded message. Returns the size of the frame without `headerBytes`.
   *
   * @throws the codec's error, or RpcError `resource_exhausted` above `maxBytes`. The frame is then discarded
   */
  finishFrame(start: number, headerBytes: number, codec: MessageEncoder, message: unknown, maxBytes: number): number {
    const { writer } = this;
    try {
      this.encode(codec, message, writer);
      const size = writer.pos - start - headerBytes;
      if (size <= maxBytes) return size;
      const text = `Message of ${size} bytes: at most ${maxBytes} can be sent (limits.maxMessageBytes)`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    } catch (error) {
      writer.pos = start;
      throw error;
    } finally {
      this.appendNested();
    }
  }

  /** Encodes a message into `to`. Call {@link appendNested} after the frame. @throws the codec's error */
  encode(codec: MessageEncoder, message: unknown, to: Writer): void {
    const { writer } = this;
    this.writer = noSlab;
    this.#depth++;
    try {
      codec.encodeTo(to, message);
    } finally {
      this.#depth--;
      this.writer = writer;
    }
  }

  /** Appends the frames that user code wrote during {@link encode}. Call it once the outer frame is complete. */
  appendNested(): void {
    if (this.#nested.length > 0) this.#appendNested();
  }

  /** Removes and returns the bytes from `start` on. A long message is not copied: it keeps the slab. */
  takeFrom(start: number): Uint8Array {
    const { writer } = this;
    const { bytes, pos } = writer;
    if (this.#depth > 0 || pos - start < maxCopiedBytes) {
      writer.pos = start;
      return copyBytes(bytes, start, pos - start);
    }
    appendBytes(this.#use(this.#pool.take()), bytes.subarray(0, start));
    return bytes.subarray(start, pos);
  }

  /** Writes the current batch to the socket if it is full. Call it before each message. */
  flushFullBatch(): void {
    if (this.endBatch()) this.#writeSlab();
  }

  /** Returns whether a batch is full and should be written before the turn ends. If so, the next batch begins. */
  endBatch(): boolean {
    return this.writer.pos >= this.#batchBytes && this.#endFullBatch();
  }

  /** Writes all frames to the socket. Does nothing during encoding, when a getter has closed the connection. */
  flush(): void {
    if (this.#depth > 0) return;
    this.endTurn();
    this.#writeSlab();
  }

  /** Resets the schedule and the batch size. For protocols that flush with {@link take} instead of {@link flush}. */
  endTurn(): void {
    this.#isScheduled = false;
    this.#batchBytes = this.#firstBatchBytes;
  }

  /** Removes and returns all frames: a copy, or above {@link maxCopiedBytes} a view; see {@link claimViewedSlab}. */
  take(): Uint8Array | undefined {
    const { writer } = this;
    if (writer === noSlab) return undefined;
    this.#use(noSlab);
    if (writer.pos > maxCopiedBytes && this.#viewed === undefined) {
      this.#viewed = writer;
      return writer.bytes.subarray(0, writer.pos);
    }
    const copy = writer.pos > 0 ? writer.take() : undefined;
    this.#pool.give(writer);
    return copy;
  }

  /** Returns the slab of which {@link take} returned a view, if any. Pass it to {@link recycle} after the write. */
  claimViewedSlab(): Writer | undefined {
    const slab = this.#viewed;
    this.#viewed = undefined;
    return slab;
  }

  /** Returns a written slab to the pool if the socket no longer refers to it. Returns whether it did. */
  recycle(slab: Writer, stream: ByteStream): boolean {
    const isFree = stream.copiesWrites === true && stream.unsentBytes === 0;
    if (isFree) this.#pool.give(slab);
    return isFree;
  }

  /** Ends all output. Returns the bytes that were not flushed: requests among them may be retried elsewhere. */
  close(): Uint8Array {
    const slab = this.#slab;
    const unsent = slab.take();
    // A message that is being encoded still writes into the slab.
    if (slab !== noSlab && this.#depth === 0) this.#pool.give(slab);
    this.#use(noSlab);
    this.#isClosed = true;
    this.stream = undefined;
    return unsent;
  }

  #endFullBatch(): boolean {
    if (this.#depth > 0 || this.stream === undefined) return false;
    const maxBytes = this.#maxBatchBytes ?? Number.POSITIVE_INFINITY;
    if (this.stream.unsentBytes > 0 && this.writer.pos < maxBytes) return false;
    this.#batchBytes = Math.min(this.#batchBytes * batchGrowth, maxBytes);
    return true;
  }

  #writeSlab(): void {
    const { stream } = this;
    if (stream === undefined) return;
    const bytes = this.take();
    const slab = this.claimViewedSlab();
    if (bytes !== undefined) stream.write(bytes);
    if (slab !== undefined) this.recycle(slab, stream);
  }

  #openWriter(): Writer {
    if (this.#depth > 0) return (this.writer = this.#nested[this.#depth - 1] ??= new Writer());
    return this.#use(this.usesLargeSlabs ? this.#pool.takeLarge() : this.#pool.take());
  }

  #use(slab: Writer): Writer {
    this.#slab = slab;
    return (this.writer = slab);
  }

  #appendNested(): void {
    const nested = this.#nested[this.#depth];
    if (nested === undefined || nested.pos === 0) return;
    this.append(nested.bytes.subarray(0, nested.pos));
    nested.pos = 0;
  }
}
