import { CodecError, type Writer } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import { RpcError } from "@pipit/core";
import type { MessageType } from "@pipit/core/internal";
import type { Compression, CompressionAlgorithm } from "../../system/compression.ts";
import { BulkSend } from "../output/bulk-send.ts";
import { writeByte, writeRaw, writeU32 } from "../frames/bytes.ts";
import type { Output } from "../output/output.ts";
import { leastPackedBytes, numberOf, type Packing, sharedAlgorithm } from "./packing.ts";
import type { Preface } from "../frames/preface.ts";
import type { SessionStream, StreamState } from "./stream-state.ts";
import { chunkBytes, Flag } from "../frames/wire.ts";

/*
 * Sends messages. A short one is encoded straight into its frame; a long one ("bulk") follows its frame in chunks. "Packed" means
 * compressed, where the method asks for it (wire protocol, sections "Messages and chunks" and "Compression"). While a long or packed
 * message is under way, later frames of its stream wait for it.
 */

/** Most bytes that a codec writes before the content of a `Uint8Array`. */
const headRoomBytes = 16;

/** Positions of a frame that has begun. */
export interface FrameStart {
  readonly start: number;
  /** Position of its flags. */
  readonly flagsAt: number;
}

/** What {@link OutgoingMessages} asks of its session. */
export interface MessageOwner<S extends SessionStream> {
  readonly closed: boolean;
  stateOf(stream: S): StreamState;
  /** The message was packed, but its frame cannot be written now. */
  rejectMessage(stream: S, error: RpcError): void;
  /** The long or packed message of the stream is written, and so are the frames that waited for it. */
  onSent(stream: S): void;
}

/** Whether a message is under way on the stream: being packed, or sent in chunks. */
export function isSending({ state }: SessionStream): boolean {
  return state?.sending !== undefined;
}

/** The message of the stream that is being packed, if there is one. */
export function packingOf({ state }: SessionStream): Packing | undefined {
  const sending = state?.sending;
  return sending instanceof BulkSend ? undefined : sending;
}

/** The long message of the stream that is being sent in chunks, if there is one. */
export function bulkOf({ state }: SessionStream): BulkSend | undefined {
  const sending = state?.sending;
  // The first test is for speed: `undefined instanceof …` is slow in V8.
  return sending !== undefined && sending instanceof BulkSend ? sending : undefined;
}

/** Writes the messages of one connection. */
export class OutgoingMessages<S extends SessionStream> {
  readonly #source: MessageOwner<S>;
  readonly #output: Output;
  readonly #compression: Compression | undefined;
  /** The compression that both ends have; undefined until the peer's preface has come, or if there is none. */
  #algorithm: CompressionAlgorithm | undefined;
  #maxMessageBytes: number;

  /** @param maxMessageBytes the limit until the peer's preface tells its own */
  constructor(source: MessageOwner<S>, output: Output, maxMessageBytes: number, compression: Compression | undefined) {
    this.#source = source;
    this.#output = output;
    this.#maxMessageBytes = maxMessageBytes;
    this.#compression = compression;
  }

  /** The peer's preface tells its limit for messages and its compression. */
  onPreface({ features, maxMessageBytes }: Preface): void {
    this.#algorithm = sharedAlgorithm(this.#compression, features);
    this.#maxMessageBytes = maxMessageBytes;
  }

  /**
   * Encodes a message at the end of the frame begun at `start` and completes the frame. A long message is taken out of the frame and sent
   * after it in chunks. Returns the message's size.
   *
   * @param flagsAt position of the frame's flags
   * @param again begins the same frame anew. If it is given the message may be packed: then the frame is taken back, and written by this
   *   function when packing is done
   * @throws RpcError `invalid_argument` when the message does not encode, `resource_exhausted` when it is too long for the peer
   */
  write(
    stream: S,
    start: number,
    flagsAt: number,
    type: MessageType,
    message: unknown,
    again?: () => FrameStart,
  ): number {
    const output = this.#output;
    const bodyStart = output.writer.pos;
    // The size is known for bytes. For anything else the guess is that of the last long message of this type, or 0.
    const expected = message instanceof Uint8Array ? message.length + headRoomBytes : type.longBytes;
    if (expected > chunkBytes) return this.#writeApart(stream, start, flagsAt, type, message, expected, again);
    try {
      output.encode(type.codec, message);
    } catch (error) {
      throw this.#takeBack(start, error);
    }
    const size = output.writer.pos - bodyStart;
    if (size <= chunkBytes && again === undefined) {
      output.end(start);
      return size;
    }
    this.finish(stream, start, flagsAt, bodyStart, again);
    if (size > chunkBytes) type.longBytes = size;
    return size;
  }

  /** As {@link write}, for a message that is expected to be long: encodes it into a buffer of its own instead of the frame. */
  #writeApart(
    stream: S,
    start: number,
    flagsAt: number,
    type: MessageType,
    message: unknown,
    expected: number,
    again?: () => FrameStart,
  ): number {
    let apart: Writer;
    try {
      apart = this.#output.encodeApart(type.codec, message, expected);
    } catch (error) {
      throw this.#takeBack(start, error);
    }
    return (type.longBytes = this.finish(stream, start, flagsAt, this.#output.writer.pos, again, apart));
  }

  /** The message does not encode: takes back the frame begun at `start`. Returns the error to throw. */
  #takeBack(start: number, error: unknown): unknown {
    this.#output.undo(start);
    if (!(error instanceof CodecError)) return error;
    return new RpcError("invalid_argument", error.message, { cause: error, handled: "no" });
  }

  /** The second half of {@link write}, for a message that is already encoded: in the frame from `bodyStart` on, or in `apart`. */
  finish(
    stream: S,
    start: number,
    flagsAt: number,
    bodyStart: number,
    again?: () => FrameStart,
    apart?: Writer,
  ): number {
    const output = this.#output;
    const size = apart === undefined ? output.writer.pos - bodyStart : apart.pos;
    const packs = again !== undefined && this.#algorithm !== undefined && size >= leastPackedBytes;
    if (size <= chunkBytes && !packs) {
      if (apart !== undefined) {
        writeRaw(output.writer, apart.bytes.subarray(0, size));
        output.dropApart(apart);
      }
      output.end(start);
      return size;
    }
    if (size > this.#maxMessageBytes) {
      output.undo(start);
      const text = `Message of ${size} bytes: the peer accepts at most ${this.#maxMessageBytes} (its limits.maxMessageBytes)`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    }
    if (packs) {
      const body = apart?.bytes.subarray(0, size) ?? copyBytes(output.writer.bytes, bodyStart, size);
      output.undo(start);
      this.#pack(stream, body, again);
      return size;
    }
    const body = apart === undefined ? output.takeBody(bodyStart) : apart.bytes.subarray(0, size);
    this.#startBulk(stream, start, flagsAt, body, apart);
    return size;
  }

  /** Runs `write` now, or when the message that is under way on the stream is written. */
  inOrder(stream: S, write: () => void): void {
    if (!isSending(stream)) write();
    else (this.#source.stateOf(stream).afterSending ??= []).push(write);
  }

  /** The stream has ended: drops the message that is under way. Returns the credit spent for it if nothing of it was sent. */
  drop(state: StreamState): number {
    const { sending } = state;
    state.sending = undefined;
    state.afterSending = undefined;
    if (!(sending instanceof BulkSend)) return sending?.charge ?? 0;
    this.#output.dropBulk(sending);
    return 0;
  }

  /** Packs a message, then sends it; as it was if packing makes it no smaller. */
  #pack(stream: S, body: Uint8Array, again: () => FrameStart): void {
    const algorithm = this.#algorithm;
    if (algorithm === undefined) return;
    const packing: Packing = { body, charge: 0 };
    const state = this.#source.stateOf(stream);
    state.sending = packing;
    this.#compression?.pack(algorithm, body, (packed) => {
      if (this.#source.closed || state.sending !== packing) return; // the stream has ended
      state.sending = undefined;
      let begun: FrameStart;
      try {
        begun = again();
      } catch (error) {
        // The frame has metadata, which the user may have changed so that they no longer fit.
        return this.#source.rejectMessage(stream, RpcError.from(error));
      }
      const { start, flagsAt } = begun;
      const { writer } = this.#output;
      const message = packed !== undefined && packed.length < body.length ? packed : body;
      if (message === packed) {
        writer.bytes[flagsAt] = (writer.bytes[flagsAt] ?? 0) | Flag.compressed;
        writeByte(writer, numberOf(algorithm));
        writeU32(writer, body.length);
      }
      if (message.length > chunkBytes) return this.#startBulk(stream, start, flagsAt, message, undefined);
      writeRaw(writer, message);
      this.#output.end(start);
      this.#done(stream);
    });
  }

  /** Completes the frame as the head of a long message, and sends `body` after it in chunks. */
  #startBulk(stream: S, start: number, flagsAt: number, body: Uint8Array, apart: Writer | undefined): void {
    const output = this.#output;
    const { writer } = output;
    writer.bytes[flagsAt] = (writer.bytes[flagsAt] ?? 0) | Flag.chunked;
    writeU32(writer, body.length);
    output.end(start);
    const bulk = new BulkSend(stream.id, body, apart, () => this.#done(stream));
    this.#source.stateOf(stream).sending = bulk;
    output.sendBulk(bulk);
  }

  /** The message that was under way is written: writes the frames that waited for it. */
  #done(stream: S): void {
    const state = this.#source.stateOf(stream);
    const waiting = state.afterSending;
    state.sending = undefined;
    state.afterSending = undefined;
    for (const write of waiting ?? []) write();
    this.#source.onSent(stream);
  }
}
