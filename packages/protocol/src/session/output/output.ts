import type { Writer } from "@pipit/codec";
import { maxCopiedBytes, type MessageEncoder, slabBytes, type SlabPool, WriteBuffer } from "@pipit/connection/unstable";
import type { ByteStream } from "@pipit/core";
import { type BulkSend, nextParts } from "./bulk-send.ts";
import { maxWriteBytesAlone, Pace } from "../flow/pace.ts";
import { markFrame, noMark } from "../flow/pace-mark.ts";
import { chunkBytes, frameHeadBytes } from "../frames/constants.ts";

const firstBatchBytes = { client: 16 * 1024, server: 2 * 1024 } as const;

/** Chunks are written only while the socket has fewer unsent bytes, so that small frames never wait long. */
const maxUnsentBytes = 128 * 1024;

/** Most slabs that await a drain for reuse. More means that the peer reads slowly; those are garbage collected. */
const maxDrainingSlabs = 4;

const settled = Promise.resolve();

/** The session's callbacks for its {@link Output}. */
export interface OutputHost {
  /** Must arrange a call of {@link Output.flush} at the end of this turn. */
  scheduleFlush(): void;
  /** Called with all frames since the last flush, before the write. Return true to keep their memory from reuse. */
  onFlush(bytes: Uint8Array): boolean;
  /** Called after that write. User code may run only from here, since it might close the connection. */
  onFlushed(): void;
  /** Called when backpressure ends, after {@link Output.behind} or {@link Output.full} was true. */
  onRoom(): void;
  /** The current time. Read only once for many chunks. */
  nowMs(): number;
}

/**
 * Writes the frames of a native connection. Chunks of long messages ("bulk") follow the buffered frames in round
 * robin, and only while the socket is nearly empty and few chunks are in flight ({@link Pace}).
 */
export class Output {
  /** Number of writes that contained chunks. */
  chunkWrites = 0;
  readonly #buffer: WriteBuffer;
  readonly #pool: SlabPool;
  readonly #host: OutputHost;
  /** Long messages with unsent chunks. */
  readonly #bulk: BulkSend[] = [];
  /** Round-robin index of the long message whose chunk is sent next. */
  #nextBulk = 0;
  /** Created with the first stream item or long message: most connections have none. */
  #pace: Pace | undefined;
  /** Slabs that the socket has not sent yet. Created with the first. */
  #draining: Writer[] | undefined;
  /** Whether a call of {@link OutputHost.onRoom} is owed. */
  #waitsForRoom = false;

  constructor(pool: SlabPool, host: OutputHost, end: "client" | "server") {
    this.#buffer = new WriteBuffer(() => host.scheduleFlush(), { firstBatchBytes: firstBatchBytes[end], pool });
    this.#pool = pool;
    this.#host = host;
  }

  /** The target of the frame after {@link begin}. Read it again after each message: encoding may replace it. */
  get writer(): Writer {
    return this.#buffer.writer;
  }

  /** Whether frames go straight to the slab, because no message is being encoded. */
  get direct(): boolean {
    return !this.#buffer.isEncoding;
  }

  /** Whether a long message has unsent chunks. */
  get hasBulk(): boolean {
    return this.#bulk.length > 0;
  }

  /** Whether the socket has too many unsent bytes. If so, {@link OutputHost.onRoom} will be called. */
  get behind(): boolean {
    const { stream } = this.#buffer;
    if (stream === undefined || stream.unsentBytes <= maxUnsentBytes) return false;
    this.#waitsForRoom = true;
    return true;
  }

  /** Whether streams must wait: {@link behind}, or too much is in flight. If so, {@link OutputHost.onRoom} follows. */
  get full(): boolean {
    if (this.behind) return true;
    if (this.#pace === undefined || this.#pace.roomBytes > 0) return false;
    this.#waitsForRoom = true;
    return true;
  }

  /** Number of the last pace mark; {@link noMark} before the first. */
  get lastMark(): number {
    return this.#pace === undefined ? noMark : this.#pace.lastMark;
  }

  /** Records a single-frame request or reply for pacing. */
  countSmall(): void {
    if (this.#pace !== undefined) this.#countSmall(this.#pace);
  }

  #countSmall(pace: Pace): void {
    pace.small();
    this.#markIfDue(pace);
  }

  /** Records a stream item for pacing. */
  countItem(bytes: number): void {
    const pace = (this.#pace ??= new Pace());
    pace.sent(bytes, this.#host);
    this.#markIfDue(pace);
  }

  /** Handles an acknowledged pace mark: the peer has read everything that was sent before the mark. */
  onMark(number: number, nowMs: number): void {
    const pace = this.#pace;
    if (pace === undefined) return;
    pace.returned(number, nowMs);
    this.#markIfDue(pace);
    if (this.#bulk.length > 0) this.#buffer.schedule();
    this.#offerRoom();
  }

  /** Sets the socket. Frames that were written before are flushed first. */
  attach(stream: ByteStream): void {
    this.#buffer.attach(stream);
    if (this.#bulk.length > 0) this.#buffer.schedule();
  }

  /** Begins a frame, reserving `payloadBytes`. Returns its position, for {@link end} or {@link undo}. */
  begin(type: number, streamId: number, payloadBytes = 32): number {
    const writer = this.#buffer.open(frameHeadBytes + payloadBytes);
    const { pos } = writer;
    writer.bytes[pos + 4] = type;
    writer.view.setUint32(pos + 5, streamId, true);
    writer.pos = pos + frameHeadBytes;
    return pos;
  }

  /** Completes the frame at `start`. */
  end(start: number): void {
    this.#complete(start);
    this.#buffer.schedule();
  }

  /**
   * Completes a frame that answers a frame just read, and schedules the flush one microtask later. By then the code
   * that awaited the read has run, and its frames share the write. Otherwise the peer would wake for this frame alone.
   */
  endLate(start: number): void {
    this.#complete(start);
    if (!this.#buffer.isScheduled) void settled.then(() => this.#buffer.schedule());
  }

  #complete(start: number): void {
    const { view, pos } = this.#buffer.writer;
    view.setUint32(start, pos - start - 4, true);
    this.#buffer.appendNested();
  }

  /** Discards the frame at `start`. A flush is still scheduled, to free the slab. */
  undo(start: number): void {
    this.#buffer.writer.pos = start;
    this.#buffer.appendNested();
    this.#buffer.schedule();
  }

  /** Appends complete frames, or the preface. */
  append(bytes: Uint8Array): void {
    this.#buffer.append(bytes);
  }

  /** Appends an encoded message to the current frame. @throws the codec's error */
  encode(codec: MessageEncoder, message: unknown): void {
    this.#buffer.encode(codec, message, this.#buffer.writer);
  }

  /** Encodes a message that is expected to be long into a separate buffer. @throws the codec's error */
  encodeApart(codec: MessageEncoder, message: unknown, expectedBytes: number): Writer {
    const apart = this.#pool.takeLong(expectedBytes);
    this.#buffer.encode(codec, message, apart);
    return apart;
  }

  /** Releases an unused buffer of {@link encodeApart}. */
  dropApart(apart: Writer): void {
    this.#pool.giveLong(apart);
  }

  /** Removes and returns the bytes from `bodyStart` on: a message that is too long for its frame. */
  takeBody(bodyStart: number): Uint8Array {
    return this.#buffer.takeFrom(bodyStart);
  }

  /** Queues a long message, to be sent in chunk frames. */
  sendBulk(bulk: BulkSend): void {
    this.#bulk.push(bulk);
    this.#buffer.schedule();
  }

  /** Stops sending a long message whose stream has ended. */
  dropBulk(bulk: BulkSend): void {
    const index = this.#bulk.indexOf(bulk);
    if (index >= 0) this.#bulk.splice(index, 1);
  }

  /** Releases the buffer of a long message that is no longer needed, if the socket has sent it. */
  recycle(bulk: BulkSend): void {
    const { stream } = this.#buffer;
    if (bulk.writer === undefined || bulk.sent < bulk.body.length || stream === undefined) return;
    this.#buffer.recycle(bulk.writer, stream);
  }

  /**
   * Call after each stream item: flushes a full slab before the turn ends, so that the peer can begin to work. If the
   * connection carries only bulk data, later batches are larger, since a large write costs little more than a small.
   */
  flushItemsEarly(): void {
    const buffer = this.#buffer;
    const { stream, writer } = buffer;
    if (writer.pos < slabBytes || buffer.isEncoding || stream === undefined) return;
    const isAlone = this.#pace?.isAlone === true;
    if (isAlone && buffer.usesLargeSlabs && writer.pos < maxWriteBytesAlone) return;
    this.#flushSlab(stream);
    // If the socket retains written bytes, large slabs could not be reused.
    buffer.usesLargeSlabs = isAlone && stream.copiesWrites === true;
  }

  /** Call before each request or reply: flushes a full batch before the turn ends. */
  flushCallsEarly(): void {
    if (this.#buffer.endBatch()) this.#flushSlab(this.#buffer.stream as ByteStream);
  }

  /** Writes everything to the socket. Call at the end of the turn. */
  flush(): void {
    const buffer = this.#buffer;
    // If a getter of the message being encoded has closed the connection, the incomplete frame must not be sent.
    if (buffer.isEncoding) return;
    buffer.endTurn();
    buffer.usesLargeSlabs = false;
    const { stream } = buffer;
    if (stream === undefined) return;
    if (this.#bulk.length === 0) return this.#flushSlab(stream);
    // The frames before the first chunk, such as the header of its message, share one system call with the chunk.
    const lead = this.#takesBulk(stream) && buffer.writer.pos <= maxCopiedBytes ? buffer.take() : undefined;
    if (lead === undefined) this.#flushSlab(stream);
    else this.#host.onFlush(lead);
    this.#sendChunks(stream, lead);
    if (lead !== undefined) this.#host.onFlushed();
  }

  /** Call when the socket has drained. */
  onDrain(): void {
    while (this.#draining?.[0] !== undefined) this.#pool.give(this.#draining.pop() as Writer);
    const { stream } = this.#buffer;
    if (stream !== undefined && this.#bulk.length > 0) this.#sendChunks(stream);
    this.#offerRoom();
  }

  /** Ends all output. Returns the bytes that were not flushed: requests among them may be retried elsewhere. */
  close(): Uint8Array {
    this.#bulk.length = 0;
    this.#draining = undefined;
    return this.#buffer.close();
  }

  #markIfDue(pace: Pace): void {
    if (pace.isMarkDue) this.append(markFrame(pace.mark(this.#host.nowMs())));
  }

  #offerRoom(): void {
    if (!this.#waitsForRoom || this.full) return;
    this.#waitsForRoom = false;
    this.#host.onRoom();
  }

  #takesBulk(stream: ByteStream): boolean {
    return stream.unsentBytes < maxUnsentBytes && (this.#pace === undefined || this.#pace.roomBytes > 0);
  }

  /** Writes the buffered frames to the socket. */
  #flushSlab(stream: ByteStream): void {
    const bytes = this.#buffer.take();
    if (bytes === undefined) return;
    const slab = this.#buffer.claimViewedSlab();
    const isKept = this.#host.onFlush(bytes);
    const drains = !stream.write(bytes);
    if (slab !== undefined && !isKept) this.#recycleWritten(slab, stream, drains);
    this.#host.onFlushed();
  }

  /** Returns a written slab to the pool, now or when the socket `drains`. Otherwise it is garbage collected. */
  #recycleWritten(slab: Writer, stream: ByteStream, drains: boolean): void {
    if (this.#buffer.recycle(slab, stream) || !drains || stream.copiesWrites !== true) return;
    if ((this.#draining ??= []).length < maxDrainingSlabs) this.#draining.push(slab);
  }

  /** Writes `lead`, then chunks for as long as the socket is nearly empty and few chunks are in flight. */
  #sendChunks(stream: ByteStream, lead?: Uint8Array): void {
    const pace = (this.#pace ??= new Pace());
    let first = lead;
    while (this.#bulk.length > 0 && this.#takesBulk(stream)) {
      this.#nextBulk = this.#nextBulk >= this.#bulk.length ? 0 : this.#nextBulk;
      const bulk = this.#bulk[this.#nextBulk];
      if (bulk === undefined) return;
      // A sole message may send many chunks per system call; competing messages send one each. The first chunk is
      // written by itself: it wakes the peer, which then reads the other chunks while they are being written.
      const maxChunks =
        this.#bulk.length === 1 && bulk.sent > 0
          ? Math.ceil(Math.min(pace.maxWriteBytes, pace.roomBytes) / chunkBytes)
          : 1;
      const before = bulk.sent;
      const parts = nextParts(bulk, maxChunks);
      this.chunkWrites++;
      pace.sent(bulk.sent - before, this.#host);
      if (pace.isMarkDue) parts.push(markFrame(pace.mark(this.#host.nowMs())));
      if (first !== undefined) parts.unshift(first);
      first = undefined;
      const drains = !stream.writeAll(parts);
      if (bulk.sent < bulk.body.length) this.#nextBulk++;
      else {
        this.#bulk.splice(this.#nextBulk, 1);
        if (!bulk.kept && bulk.writer !== undefined) this.#recycleWritten(bulk.writer, stream, drains);
        bulk.done();
        // Frames written by `done` follow this message and precede the chunks of other messages.
        this.#flushSlab(stream);
      }
    }
    // `lead` is still unwritten if the only long message was dropped meanwhile.
    if (first !== undefined) stream.write(first);
  }
}
