import { Reader } from "@pipit/codec";
import { RpcError, type SessionLimits } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { type BytePool, HeldBytes, ProtocolFault } from "@pipit/connection/unstable";
import type { Compression } from "../../system/compression.ts";
import { allocate } from "@pipit/codec/internal";
import { readByte, readU32 } from "../frames/bytes.ts";
import { isPlain } from "../frames/frame-flags.ts";
import { algorithmOf, type PackedHead } from "./packing.ts";
import { reassemblyExcess } from "./reassembly.ts";
import type { Assembly, SessionStream, StreamState, Waiting } from "./stream-state.ts";
import { Flag } from "../frames/wire.ts";

/*
 * Receives messages that are not complete with their frame: long ones, which follow in chunks, and packed (compressed) ones, which are
 * unpacked asynchronously (wire protocol, sections "Messages and chunks" and "Compression"). The messages of a stream are delivered in the
 * order in which they began.
 */

/** What {@link IncomingMessages} calls: its session. */
export interface MessageSink<S extends SessionStream> {
  /** A message is complete: an item if `charge`, the credit that it used, is more than 0, or else the one request or reply of the call. */
  deliver(stream: S, message: Reader, charge: number): void;
  /** The one message of the call is too long, or there is no room for it beside other unfinished ones. */
  refuseMessage(stream: S, error: RpcError): void;
  /** A message cannot be unpacked, or there is no room for an item: fails the call, which may be running by now. */
  rejectMessage(stream: S, error: RpcError): void;
  /** Whether the stream still takes messages. */
  isOpen(stream: S): boolean;
  /** All of the call's one message has come, but it was not delivered: it was refused or damaged, or the call was cancelled. */
  onPassed(stream: S): void;
  /** The peer broke the protocol, in a frame that was read later than it came. */
  fault(message: string): void;
}

/** Size that the message of the current frame has when it is complete and unpacked. Does not move the reader. */
export function wholeBytes(reader: Reader, flags: number): number {
  if (isPlain(flags)) return reader.end - reader.pos;
  const { pos } = reader;
  if ((flags & Flag.compressed) !== 0) readByte(reader);
  const size = readU32(reader);
  reader.pos = pos;
  return size;
}

/** Assembles and unpacks the messages of one connection, within its memory limits. */
export class IncomingMessages<S extends SessionStream> {
  readonly #sink: MessageSink<S>;
  /** Memory of unfinished messages: buffers for their chunks, and messages that are being unpacked. */
  readonly #held: HeldBytes;
  readonly #limits: SessionLimits;
  readonly #compression: Compression | undefined;
  /** Of which parts are still to come. */
  #unfinishedCount = 0;

  constructor(sink: MessageSink<S>, pool: BytePool, limits: SessionLimits, compression: Compression | undefined) {
    this.#sink = sink;
    this.#held = new HeldBytes(pool);
    this.#limits = limits;
    this.#compression = compression;
  }

  /** Whether parts of a message are still to come. Messages that are complete and being decompressed do not count. */
  get unfinished(): boolean {
    return this.#unfinishedCount > 0;
  }

  /**
   * Reads the head of a message that is long or packed. Refuses it at once if it is too long or there is no room.
   *
   * @param charge the credit that it used; 0 for requests and replies
   * @throws ProtocolFault
   */
  begin(stream: S, state: StreamState, reader: Reader, flags: number, charge: number): void {
    const packed = (flags & Flag.compressed) === 0 ? undefined : this.#readPackedHead(reader);
    const isChunked = (flags & Flag.chunked) !== 0;
    const size = isChunked ? readU32(reader) : reader.end - reader.pos;
    if (isChunked && reader.pos !== reader.end) throw new ProtocolFault("Head of a long message carries a part of it");
    if (state.assembly !== undefined) throw new ProtocolFault("Long message inside another on one stream");
    if (size === 0) throw new ProtocolFault("Long message without bytes");
    if (packed !== undefined && size >= packed.bytes) throw new ProtocolFault("Packed message that is no smaller");
    const held = (isChunked ? size : 0) + (packed?.bytes ?? 0);
    const excess = reassemblyExcess(this.#held, this.#limits, packed?.bytes ?? size, held);
    if (excess !== undefined) {
      const error = new RpcError("resource_exhausted", excess, { handled: "no" });
      if (charge > 0) return this.#sink.rejectMessage(stream, error);
      this.#sink.refuseMessage(stream, error);
      if (isChunked) state.unwantedBytes = size;
      else this.#sink.onPassed(stream);
      return;
    }
    this.#held.take(held);
    if (isChunked) {
      state.assembly = { bytes: allocate(size), filled: 0, charge, packed };
      this.#unfinishedCount++;
    } else if (packed !== undefined) {
      this.#unpack(stream, state, reader.bytes.subarray(reader.pos, reader.end), packed, charge);
    }
  }

  /** A chunk of a long message came. @throws ProtocolFault when it is longer than what is missing */
  addPart(stream: S, state: StreamState, assembly: Assembly, part: Uint8Array): void {
    const { bytes, packed, charge } = assembly;
    const filled = assembly.filled + part.length;
    if (part.length === 0 || filled > bytes.length) throw new ProtocolFault("Chunk does not fit its message");
    bytes.set(part, assembly.filled);
    assembly.filled = filled;
    if (filled < bytes.length) return;
    if (packed === undefined) {
      this.drop(state);
      this.arrive(stream, new Reader(bytes), charge);
    } else {
      state.assembly = undefined;
      this.#unfinishedCount--;
      this.#unpack(stream, state, bytes, packed, charge, bytes.length + packed.bytes);
    }
  }

  /** A chunk came of a message that was refused or dropped. @throws ProtocolFault when it is longer than what is missing */
  passPart(stream: S, state: StreamState, bytes: number): void {
    if (state.unwantedBytes === 0) return; // an item's: only the one message of a call is followed to its end
    if (bytes > state.unwantedBytes) throw new ProtocolFault("Chunk does not fit its message");
    state.unwantedBytes -= bytes;
    if (state.unwantedBytes === 0) this.#sink.onPassed(stream);
  }

  /** A message is complete: delivers it, or keeps it until those before it on its stream are unpacked. */
  arrive(stream: S, message: Reader, charge: number): void {
    const arriving = stream.state?.arriving;
    if (arriving === undefined) return this.#sink.deliver(stream, message, charge);
    const { bytes, pos, end } = message;
    arriving.push({ heldBytes: 0, read: () => this.#sink.deliver(stream, new Reader(bytes, pos, end), charge) });
  }

  /** Drops the message that is being assembled, if there is one, and frees its memory. */
  drop(state: StreamState): void {
    const { assembly } = state;
    if (assembly === undefined) return;
    if (assembly.charge === 0) state.unwantedBytes = assembly.bytes.length - assembly.filled;
    this.#held.giveBack(assembly.bytes.length + (assembly.packed?.bytes ?? 0));
    state.assembly = undefined;
    this.#unfinishedCount--;
  }

  /** The connection has ended: its memory no longer counts for the process. */
  close(): void {
    this.#held.close();
  }

  #readPackedHead(reader: Reader): PackedHead {
    const algorithm = algorithmOf(readByte(reader), this.#compression);
    return { algorithm, bytes: readU32(reader) };
  }

  /** Unpacks a message, one at a time per stream, to at most the size that its head has announced. */
  #unpack(
    stream: S,
    state: StreamState,
    bytes: Uint8Array,
    packed: PackedHead,
    charge: number,
    heldBytes = packed.bytes,
  ): void {
    if (state.arriving !== undefined) {
      const read = (): void => this.#unpack(stream, state, bytes, packed, charge, heldBytes);
      state.arriving.push({ heldBytes, read });
      return;
    }
    state.arriving = [];
    this.#compression?.unpack(packed.algorithm, bytes, packed.bytes, (message) => {
      const first = (): void => {
        this.#held.giveBack(heldBytes);
        if (message !== undefined) return this.#sink.deliver(stream, new Reader(message), charge);
        this.#sink.rejectMessage(stream, new RpcError("data_loss", "A compressed message cannot be unpacked"));
        if (charge === 0) this.#sink.onPassed(stream);
      };
      const waiting = state.arriving ?? [];
      state.arriving = undefined;
      this.#catchUp(stream, [{ heldBytes, read: first }, ...waiting]);
    });
  }

  /** Reads what came on a stream while a message was being unpacked, up to the next packed one. Drops it if the stream has ended. */
  #catchUp(stream: S, waiting: readonly Waiting[]): void {
    try {
      for (const [at, next] of waiting.entries()) {
        const unpacking: Waiting[] | undefined = stream.state?.arriving;
        if (unpacking !== undefined) return void unpacking.push(...waiting.slice(at));
        if (this.#sink.isOpen(stream)) next.read();
        else this.#held.giveBack(next.heldBytes);
      }
    } catch (error) {
      if (error instanceof ProtocolFault) return this.#sink.fault(error.message);
      // This runs in zlib's callback, outside the error boundary of the byte stream.
      warn(error);
      this.#sink.fault("A compressed message could not be handled");
    }
  }
}
