import { Writer } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import type { ByteStream } from "@pipit/core";
import { slabBytes, type SlabPool } from "@pipit/connection/unstable";
import { type BulkSend, nextParts } from "./bulk-send.ts";
import { LentSlabs } from "./lent-slabs.ts";
import { mostAtOnceAlone, Pace } from "../flow/pace.ts";
import { markFrame, noMark } from "../flow/pace-mark.ts";
import { chunkBytes, frameHeadBytes } from "../frames/wire.ts";

/**
 * Bytes of items after which a part of a turn's output is written before the turn ends, so that the peer can begin to work on them. If the
 * connection carries nothing but bulk, later parts of the turn are larger, since a large write costs little more than a small one.
 */
const firstItemPartBytes = slabBytes;

/**
 * Bytes of requests (client) or replies (server) after which the first part of a turn's output is written before the turn ends. Both ends
 * can then work at the same time; with one write per turn each would wait for the other's whole turn. The client's parts are larger: the
 * server answers each part in a turn of its own, and each answer starts a turn at the client, so small parts would make all turns small.
 */
const firstCallPartBytes = { client: 16 * 1024, server: 2 * 1024 } as const;

/** Each further part of a turn is this many times as long, so that even a long turn needs few writes. The peer has work meanwhile. */
const partGrowth = 4;

/** Chunks of long messages are written only while the socket holds fewer unsent bytes, so that a small frame never waits for many. */
const maxUnsentBytes = 128 * 1024;

/** Encodes a message. Every codec does. */
export interface MessageEncoder {
  encodeTo(writer: Writer, message: unknown): void;
}

const settled = Promise.resolve();

/** The value of `writer` while there is no slab. Nothing is ever written to it. */
const nowhere = new Writer(0);

/** What the output asks of its session. */
export interface OutputHost {
  /** There is output: call {@link Output.flush} at the end of this turn. */
  scheduleFlush(): void;
  /**
   * `bytes`, all frames since the last flush, will be written next. Returns whether the session keeps them, so that their memory
   * is not reused.
   */
  onFlush(bytes: Uint8Array): boolean;
  /** The bytes of {@link onFlush} are written. Users' code may run only from here, since it might close the connection. */
  onFlushed(): void;
  /** There is room for items again, after {@link Output.behind} or {@link Output.full} was true. */
  onRoom(): void;
  /** The time. Read only once for many chunks. */
  nowMs(): number;
}

/**
 * Everything that a connection sends. Frames are encoded straight into a slab, a large buffer that is flushed once per turn of the event
 * loop. Chunks of long messages ("bulk") follow, taking turns, and only while the socket is nearly empty and few of them are on their way
 * to the peer ({@link Pace}).
 *
 * Encoding a message may run users' code (getters), which may make a call on this very connection. So each level of nested encoding has
 * its own writer, and what an inner level wrote is appended after the frame of the outer one.
 */
export class Output {
  /**
   * Where frames are written after {@link begin}. Read it again after each message: encoding may replace it. A plain field that is always
   * set, since each frame reads it half a dozen times.
   */
  writer: Writer = nowhere;
  /** How often chunks of long messages were written. */
  chunkWrites = 0;
  readonly #pool: SlabPool;
  readonly #host: OutputHost;
  /** Writers for calls that are made while a message is being encoded, by depth. */
  readonly #inner: Writer[] = [];
  /** Long messages whose chunks are still to be sent. */
  readonly #bulk: BulkSend[] = [];
  #stream: ByteStream | undefined;
  /** Made with the first item or long message: most connections have none. */
  #pace: Pace | undefined;
  /** The slab of this turn: {@link writer}, except while a message is being encoded. */
  #slab: Writer = nowhere;
  /** How many messages are being encoded, one inside the other. */
  #depth = 0;
  /** Whose turn it is in `#bulk`. */
  #nextBulk = 0;
  readonly #firstCallPartBytes: number;
  /** Size of the slab at which the next part of this turn is written, after a call ({@link flushCallsEarly}). */
  #callPartBytes: number;
  /** The same after an item ({@link flushItemsEarly}). */
  #itemPartBytes = firstItemPartBytes;
  /** Slabs that the socket still reads. Made with the first one. */
  #lent: LentSlabs | undefined;
  /** Whether a flush is scheduled. */
  #scheduled = false;
  /** Whether {@link OutputHost.onRoom} was promised. */
  #waitsForRoom = false;

  constructor(pool: SlabPool, host: OutputHost, end: "client" | "server") {
    this.#pool = pool;
    this.#host = host;
    this.#firstCallPartBytes = firstCallPartBytes[end];
    this.#callPartBytes = this.#firstCallPartBytes;
  }

  /** Whether frames are written to the slab now, and not to the writer of an inner level. */
  get direct(): boolean {
    return this.#depth === 0;
  }

  /** Whether a long message has not been sent completely. */
  get hasBulk(): boolean {
    return this.#bulk.length > 0;
  }

  /** Whether the socket holds too many unsent bytes. If so, {@link OutputHost.onRoom} will be called. */
  get behind(): boolean {
    if (this.#stream === undefined || this.#stream.unsentBytes <= maxUnsentBytes) return false;
    this.#waitsForRoom = true;
    return true;
  }

  /**
   * Whether producers of items should wait: {@link behind}, or enough is on the way to the peer. If so, {@link OutputHost.onRoom}
   * will be called.
   */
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

  /** A request or reply of one frame was written. */
  countSmall(): void {
    if (this.#pace !== undefined) this.#countSmall(this.#pace);
  }

  #countSmall(pace: Pace): void {
    pace.small();
    this.#markIfDue(pace);
  }

  /** An item of so many bytes was written. */
  countItem(bytes: number): void {
    const pace = (this.#pace ??= new Pace());
    pace.sent(bytes, this.#host);
    this.#markIfDue(pace);
  }

  /** A pace mark came back: the peer has read everything that was sent before it. */
  onMark(number: number, nowMs: number): void {
    const pace = this.#pace;
    if (pace === undefined) return;
    pace.returned(number, nowMs);
    this.#markIfDue(pace);
    if (this.#bulk.length > 0 && !this.#scheduled) this.#schedule();
    this.#offerRoom();
  }

  /** The byte stream is ready. Frames written before are flushed first. */
  attach(stream: ByteStream): void {
    this.#stream = stream;
    if (!this.#scheduled && (this.#slab !== nowhere || this.#bulk.length > 0)) this.#schedule();
  }

  /** Begins a frame and returns its position, for {@link end} or {@link undo}. Reserves `room` bytes for what follows its head. */
  begin(type: number, streamId: number, room = 32): number {
    const writer = this.writer === nowhere ? this.#open() : this.writer;
    writer.reserve(frameHeadBytes + room);
    const { pos } = writer;
    writer.bytes[pos + 4] = type;
    writer.view.setUint32(pos + 5, streamId, true);
    writer.pos = pos + frameHeadBytes;
    return pos;
  }

  /** Completes the frame begun at `start`. */
  end(start: number): void {
    this.#complete(start);
    if (!this.#scheduled) this.#schedule();
  }

  /**
   * Completes a frame that answers something just read, and schedules the flush one microtask later. By then those who waited for the read
   * data have run, and what they send is flushed with it. Alone it would wake the peer for nothing else.
   */
  endLate(start: number): void {
    this.#complete(start);
    if (this.#scheduled) return;
    void settled.then(() => {
      if (!this.#scheduled) this.#schedule();
    });
  }

  #complete(start: number): void {
    const { view, pos } = this.writer;
    view.setUint32(start, pos - start - 4, true);
    if (this.#inner.length > 0) this.#appendInner();
  }

  /** Takes back the frame begun at `start`. The flush at the end of the turn still comes, to free the slab. */
  undo(start: number): void {
    this.writer.pos = start;
    if (this.#inner.length > 0) this.#appendInner();
    if (!this.#scheduled) this.#schedule();
  }

  /** Appends bytes that are whole frames, or the preface. */
  append(bytes: Uint8Array): void {
    const writer = this.writer === nowhere ? this.#open() : this.writer;
    writer.reserve(bytes.length);
    writer.bytes.set(bytes, writer.pos);
    writer.pos += bytes.length;
    if (!this.#scheduled) this.#schedule();
  }

  /** Encodes a message into `to`. @throws what the codec throws */
  encode(codec: MessageEncoder, message: unknown, to: Writer = this.writer): void {
    const { writer } = this;
    this.writer = nowhere;
    this.#depth++;
    try {
      codec.encodeTo(to, message);
    } finally {
      this.#depth--;
      this.writer = writer;
    }
  }

  /** Encodes a message that is expected to be long into a buffer of its own. @throws what the codec throws */
  encodeApart(codec: MessageEncoder, message: unknown, expectedBytes: number): Writer {
    const apart = this.#pool.takeLong(expectedBytes);
    this.encode(codec, message, apart);
    return apart;
  }

  /** The buffer of {@link encodeApart} was not needed. */
  dropApart(apart: Writer): void {
    this.#pool.giveLong(apart);
  }

  /** Removes what was written from `bodyStart` on, a message too long for its frame, and returns it; without a copy if it can. */
  takeBody(bodyStart: number): Uint8Array {
    const { writer } = this;
    if (!this.direct) {
      const copy = copyBytes(writer.bytes, bodyStart, writer.pos - bodyStart);
      writer.pos = bodyStart;
      return copy;
    }
    const body = writer.bytes.subarray(bodyStart, writer.pos);
    const fresh = this.#pool.take();
    fresh.reserve(bodyStart);
    fresh.bytes.set(writer.bytes.subarray(0, bodyStart));
    fresh.pos = bodyStart;
    this.#use(fresh);
    return body;
  }

  /** Sends a long message in chunk frames, taking turns with others. */
  sendBulk(bulk: BulkSend): void {
    this.#bulk.push(bulk);
    if (!this.#scheduled) this.#schedule();
  }

  /** Sends no more of a long message: its stream has ended. */
  dropBulk(bulk: BulkSend): void {
    const index = this.#bulk.indexOf(bulk);
    if (index >= 0) this.#bulk.splice(index, 1);
  }

  /** A long message is not needed any more: its buffer can be reused if the socket has written it. */
  recycle(bulk: BulkSend): void {
    const stream = this.#stream;
    if (bulk.writer === undefined || bulk.sent < bulk.body.length || stream === undefined) return;
    this.#giveWritten(bulk.writer, stream, false);
  }

  /** Called after each item: flushes if there is enough for a part, since the turn may go on to write many more. */
  flushItemsEarly(): void {
    const stream = this.#stream;
    const { writer } = this;
    if (writer.pos < firstItemPartBytes || this.#depth > 0 || stream === undefined) return;
    const isAlone = this.#pace?.isAlone === true;
    if (isAlone && writer.pos < this.#itemPartBytes) return;
    this.#flushSlab(stream);
    // If the byte stream keeps what is written to it, large slabs could not be reused.
    this.#itemPartBytes = isAlone && stream.copiesWrites === true ? mostAtOnceAlone : firstItemPartBytes;
  }

  /** Called before each request or reply: flushes if there is enough for a part and the socket has written everything. */
  flushCallsEarly(): void {
    if (this.writer.pos >= this.#callPartBytes) this.#flushPart();
  }

  #flushPart(): void {
    const stream = this.#stream;
    if (this.#depth > 0 || stream === undefined || stream.unsentBytes > 0) return;
    this.#callPartBytes *= partGrowth;
    this.#flushSlab(stream);
  }

  /** Writes everything to the socket. Called at the end of the turn. */
  flush(): void {
    // A getter of the message that is being encoded has closed the connection. Half a frame must not be sent.
    if (this.#depth > 0) return;
    this.#scheduled = false;
    this.#callPartBytes = this.#firstCallPartBytes;
    this.#itemPartBytes = firstItemPartBytes;
    const stream = this.#stream;
    if (stream === undefined) return;
    if (this.#bulk.length === 0) return this.#flushSlab(stream);
    // The frames before the first chunk, such as the head of its message, are written in one system call with it.
    const lead = this.#takesBulk(stream) ? this.#takeCopy() : undefined;
    if (lead === undefined) this.#flushSlab(stream);
    this.#sendChunks(stream, lead);
    if (lead !== undefined) this.#host.onFlushed();
  }

  /** The socket is empty again. */
  onDrain(): void {
    this.#lent?.giveTo(this.#pool);
    if (this.#stream !== undefined && this.#bulk.length > 0) this.#sendChunks(this.#stream);
    this.#offerRoom();
  }

  /** Ends all output. Returns what was written and not flushed: requests in it may be sent again elsewhere. */
  close(): Uint8Array {
    const slab = this.#slab;
    const unsent = slab.take();
    // A message that is being encoded still writes into it.
    if (slab !== nowhere && this.direct) this.#pool.give(slab);
    this.#use(nowhere);
    this.#bulk.length = 0;
    this.#lent = undefined;
    this.#scheduled = true;
    this.#stream = undefined;
    return unsent;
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

  /** Writes the frames in the slab to the socket. */
  #flushSlab(stream: ByteStream): void {
    const copy = this.#takeCopy();
    if (copy !== undefined) {
      stream.write(copy);
      return this.#host.onFlushed();
    }
    const { writer } = this;
    if (writer === nowhere) return;
    this.#use(nowhere);
    if (writer.pos === 0) return this.#pool.give(writer);
    // A slab that is more than half full is written without a copy. It can be reused only when the socket has written it.
    const bytes = writer.bytes.subarray(0, writer.pos);
    const kept = this.#host.onFlush(bytes);
    const drains = !stream.write(bytes);
    if (!kept) this.#giveWritten(writer, stream, drains);
    this.#host.onFlushed();
  }

  /** Returns a written slab to the pool: now, or when the stream drains (`drains`). Otherwise it is left to the garbage collector. */
  #giveWritten(slab: Writer, stream: ByteStream, drains: boolean): void {
    if (stream.copiesWrites !== true) return;
    if (stream.unsentBytes === 0) this.#pool.give(slab);
    else if (drains) (this.#lent ??= new LentSlabs()).add(slab);
  }

  /** Sets `writer` for a frame that begins: a new slab, or the writer of this level while a message is being encoded. */
  #open(): Writer {
    if (this.#depth > 0) return (this.writer = this.#inner[this.#depth - 1] ??= new Writer());
    return this.#use(this.#itemPartBytes === firstItemPartBytes ? this.#pool.take() : this.#pool.takeLarge());
  }

  #use(slab: Writer): Writer {
    this.#slab = slab;
    return (this.writer = slab);
  }

  /** Takes the slab's content if it is at most half full: as a right-sized copy, which is cheap and frees the slab at once. */
  #takeCopy(): Uint8Array | undefined {
    const { writer } = this;
    if (writer.pos === 0 || writer.pos > slabBytes / 2) return undefined;
    this.#use(nowhere);
    const bytes = writer.take();
    this.#pool.give(writer);
    this.#host.onFlush(bytes);
    return bytes;
  }

  /** Writes chunks of long messages, `lead` first, while the socket is nearly empty and few of them are on the way. */
  #sendChunks(stream: ByteStream, lead?: Uint8Array): void {
    const pace = (this.#pace ??= new Pace());
    let first = lead;
    while (this.#bulk.length > 0 && this.#takesBulk(stream)) {
      this.#nextBulk = this.#nextBulk >= this.#bulk.length ? 0 : this.#nextBulk;
      const bulk = this.#bulk[this.#nextBulk];
      if (bulk === undefined) return;
      // A message that is alone may send many chunks in one system call; beside others it sends one at a time. Its first chunk is written
      // by itself: that wakes the peer, which then reads the others while they are being written.
      const most =
        this.#bulk.length === 1 && bulk.sent > 0
          ? Math.ceil(Math.min(pace.mostAtOnceBytes, pace.roomBytes) / chunkBytes)
          : 1;
      const before = bulk.sent;
      const parts = nextParts(bulk, most);
      this.chunkWrites++;
      pace.sent(bulk.sent - before, this.#host);
      if (pace.isMarkDue) parts.push(markFrame(pace.mark(this.#host.nowMs())));
      if (first !== undefined) parts.unshift(first);
      first = undefined;
      const drains = !stream.writeAll(parts);
      if (bulk.sent < bulk.body.length) this.#nextBulk++;
      else {
        this.#bulk.splice(this.#nextBulk, 1);
        if (!bulk.kept && bulk.writer !== undefined) this.#giveWritten(bulk.writer, stream, drains);
        bulk.done();
        // Frames written by `done` come after this message and before the chunks of others.
        this.#flushSlab(stream);
      }
    }
    // `lead` is still unwritten if the only long message was dropped meanwhile.
    if (first !== undefined) stream.write(first);
  }

  /** Appends what the next inner level has written. */
  #appendInner(): void {
    const inner = this.#inner[this.#depth];
    if (inner === undefined || inner.pos === 0) return;
    const { writer } = this;
    writer.reserve(inner.pos);
    writer.bytes.set(inner.bytes.subarray(0, inner.pos), writer.pos);
    writer.pos += inner.pos;
    inner.pos = 0;
  }

  #schedule(): void {
    this.#scheduled = true;
    this.#host.scheduleFlush();
  }
}
