import { Reader } from "@pipit/codec";
import { RpcError, type SessionLimits } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { type BytePool, HeldBytes, ProtocolFault } from "@pipit/connection/unstable";
import type { Compression } from "../../system/compression.ts";
import { allocate } from "@pipit/codec/internal";
import { readByte, readU32 } from "../frames/bytes.ts";
import { isPlain } from "../frames/frame-flags.ts";
import { algorithmOf, type CompressionHeader } from "./compression.ts";
import { reassemblyExcess } from "./reassembly.ts";
import type { Assembly, SessionStream, StreamState, Waiting } from "./stream-state.ts";
import { Flag } from "../frames/constants.ts";

/*
 * Receives messages that their first frame does not complete: long messages, which follow in chunks, and compressed
 * messages, which are decompressed asynchronously (specification, "Messages and chunks" and "Compression"). A stream's
 * messages are delivered in order.
 */

/** The session methods that {@link IncomingMessages} uses. */
export interface MessageSink<S extends SessionStream> {
  /** Delivers a complete message. `charge` is its flow-control cost: 0 unless it is a streamed message. */
  deliver(stream: S, message: Reader, charge: number): void;
  /** Rejects a call whose non-streamed request or reply is too large, or exceeds the reassembly memory limit. */
  refuseMessage(stream: S, error: RpcError): void;
  /** Fails a call, which may be running: a message cannot be decompressed, or an item exceeds a memory limit. */
  rejectMessage(stream: S, error: RpcError): void;
  /** Whether the stream still accepts messages. */
  isOpen(stream: S): boolean;
  /** Called once a non-streamed request or reply that was rejected, corrupt or cancelled has been fully discarded. */
  onSkipped(stream: S): void;
  /** Reports a protocol error in a frame whose processing was deferred. */
  fault(message: string): void;
}

/** The size of the current frame's message after reassembly and decompression. Does not move the reader. */
export function wholeBytes(reader: Reader, flags: number): number {
  if (isPlain(flags)) return reader.end - reader.pos;
  const { pos } = reader;
  if ((flags & Flag.compressed) !== 0) readByte(reader);
  const size = readU32(reader);
  reader.pos = pos;
  return size;
}

/** Reassembles and decompresses the messages of one connection, within its memory limits. */
export class IncomingMessages<S extends SessionStream> {
  readonly #sink: MessageSink<S>;
  /** Memory held for partly received messages, and for messages that are being decompressed. */
  readonly #held: HeldBytes;
  readonly #limits: SessionLimits;
  readonly #compression: Compression | undefined;
  /** The number of partly received messages. */
  #unfinishedCount = 0;

  constructor(sink: MessageSink<S>, pool: BytePool, limits: SessionLimits, compression: Compression | undefined) {
    this.#sink = sink;
    this.#held = new HeldBytes(pool);
    this.#limits = limits;
    this.#compression = compression;
  }

  /** Whether a message is partly received. Complete messages that are being decompressed do not count. */
  get unfinished(): boolean {
    return this.#unfinishedCount > 0;
  }

  /**
   * Reads the header of a long or compressed message, and rejects it at once if it exceeds a limit.
   *
   * @param charge the flow-control credit that the message used; 0 for single requests and replies
   * @throws ProtocolFault
   */
  begin(stream: S, state: StreamState, reader: Reader, flags: number, charge: number): void {
    const packed = (flags & Flag.compressed) === 0 ? undefined : this.#readCompressionHeader(reader);
    const isChunked = (flags & Flag.chunked) !== 0;
    const size = isChunked ? readU32(reader) : reader.end - reader.pos;
    if (isChunked && reader.pos !== reader.end)
      throw new ProtocolFault("The frame that announces a chunked message must not carry payload");
    if (state.assembly !== undefined)
      throw new ProtocolFault("A chunked message started before the previous one on its stream was complete");
    if (size === 0) throw new ProtocolFault("Chunked message has a length of 0");
    if (packed !== undefined && size >= packed.bytes)
      throw new ProtocolFault("Compressed message is no smaller than its declared uncompressed size");
    const held = (isChunked ? size : 0) + (packed?.bytes ?? 0);
    const excess = reassemblyExcess(this.#held, this.#limits, packed?.bytes ?? size, held);
    if (excess !== undefined) {
      const error = new RpcError("resource_exhausted", excess, { handled: "no" });
      if (charge > 0) return this.#sink.rejectMessage(stream, error);
      this.#sink.refuseMessage(stream, error);
      if (isChunked) state.unwantedBytes = size;
      else this.#sink.onSkipped(stream);
      return;
    }
    this.#held.take(held);
    if (isChunked) {
      state.assembly = { bytes: allocate(size), filled: 0, charge, packed };
      this.#unfinishedCount++;
    } else if (packed !== undefined) {
      this.#decompress(stream, state, reader.bytes.subarray(reader.pos, reader.end), packed, charge);
    }
  }

  /** Adds a chunk to a long message. @throws ProtocolFault if the chunk exceeds the announced size */
  addChunk(stream: S, state: StreamState, assembly: Assembly, part: Uint8Array): void {
    const { bytes, packed, charge } = assembly;
    const filled = assembly.filled + part.length;
    if (part.length === 0 || filled > bytes.length)
      throw new ProtocolFault("Message chunk does not match the announced message size");
    bytes.set(part, assembly.filled);
    assembly.filled = filled;
    if (filled < bytes.length) return;
    if (packed === undefined) {
      this.drop(state);
      this.arrive(stream, new Reader(bytes), charge);
    } else {
      state.assembly = undefined;
      this.#unfinishedCount--;
      this.#decompress(stream, state, bytes, packed, charge, bytes.length + packed.bytes);
    }
  }

  /** Skips a chunk of a rejected or dropped message. @throws ProtocolFault if it exceeds the announced size */
  skipChunk(stream: S, state: StreamState, bytes: number): void {
    if (state.unwantedBytes === 0) return; // an item's: only the one message of a call is followed to its end
    if (bytes > state.unwantedBytes) throw new ProtocolFault("Message chunk does not match the announced message size");
    state.unwantedBytes -= bytes;
    if (state.unwantedBytes === 0) this.#sink.onSkipped(stream);
  }

  /** Delivers a complete message, or queues it until the earlier messages of its stream are decompressed. */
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

  /** Releases the connection's reassembly memory from the process-wide limit when the connection has ended. */
  close(): void {
    this.#held.close();
  }

  #readCompressionHeader(reader: Reader): CompressionHeader {
    const algorithm = algorithmOf(readByte(reader), this.#compression);
    return { algorithm, bytes: readU32(reader) };
  }

  /** Decompresses one message at a time per stream, to at most the size announced in its header. */
  #decompress(
    stream: S,
    state: StreamState,
    bytes: Uint8Array,
    packed: CompressionHeader,
    charge: number,
    heldBytes = packed.bytes,
  ): void {
    if (state.arriving !== undefined) {
      const read = (): void => this.#decompress(stream, state, bytes, packed, charge, heldBytes);
      state.arriving.push({ heldBytes, read });
      return;
    }
    state.arriving = [];
    this.#compression?.unpack(packed.algorithm, bytes, packed.bytes, (message) => {
      const first = (): void => {
        this.#held.giveBack(heldBytes);
        if (message !== undefined) return this.#sink.deliver(stream, new Reader(message), charge);
        this.#sink.rejectMessage(stream, new RpcError("data_loss", "A compressed message cannot be unpacked"));
        if (charge === 0) this.#sink.onSkipped(stream);
      };
      const waiting = state.arriving ?? [];
      state.arriving = undefined;
      this.#catchUp(stream, [{ heldBytes, read: first }, ...waiting]);
    });
  }

  /** Processes a stream's frames queued during decompression, up to the next compressed one or the stream's end. */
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
      this.#sink.fault("Failed to process a decompressed message");
    }
  }
}
