import type * as NodeBuffer from "node:buffer";
import { copyBytes } from "@pipit/codec/internal";
import { ProtocolFault } from "@pipit/connection/internal";
import { loadBuiltin } from "@pipit/core/internal";

/** Frame types (RFC 6455, section 5.2). */
export const Opcode = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

/** Close codes (RFC 6455, section 7.4.1). */
export const CloseCode = { normal: 1000, protocolError: 1002, unsupportedData: 1003, invalidPayload: 1007 } as const;

const maxControlBytes = 125;
const maxHeaderBytes = 14;

/**
 * Reads the frames of a WebSocket client (RFC 6455, section 5). Messages are parts of one byte stream, so their payload
 * is passed on as it arrives. The reader holds only a frame header and a control frame, however long a frame is.
 */
export class FrameReader {
  /** The payload of the latest ping, until the owner clears it. Earlier pings need no answer (section 5.5.3). */
  ping: Uint8Array | undefined;
  /** Whether a close frame has arrived. Later input is ignored. */
  isClosed = false;
  /** The client's violation of the protocol, if any. Later input is ignored. */
  fault: ProtocolFault | undefined;
  /** The close code that reports {@link fault}. */
  faultCode: number = CloseCode.protocolError;
  readonly #header = Buffer.alloc(maxHeaderBytes);
  readonly #control = Buffer.alloc(maxControlBytes);
  /** The number of bytes received of the current frame's header, and that header's size as far as it is known. */
  #headerRead = 0;
  #headerSize = 2;
  #opcode = 0;
  #payloadRead = 0;
  #payloadSize = 0;
  /** Whether a fragmented message has begun and not ended. */
  #isInMessage = false;

  /** Returns the message bytes in `chunk`. They are unmasked in place and moved together, so `chunk` is overwritten. */
  read(chunk: Uint8Array): Uint8Array {
    let end = 0;
    for (let at = 0; at < chunk.length && !this.isClosed && this.fault === undefined;) {
      if (this.#headerRead < this.#headerSize) {
        this.#header[this.#headerRead++] = chunk[at++] as number;
        if (this.#headerRead === 2) this.#fail(this.#checkStart());
        if (this.#headerRead < this.#headerSize) continue;
        this.#fail(this.#readLength());
      }
      const count = Math.min(this.#payloadSize - this.#payloadRead, chunk.length - at);
      if (this.fault !== undefined) break;
      if (this.#opcode >= Opcode.close) this.#unmask(chunk, at, count, this.#control, this.#payloadRead);
      else end = this.#unmask(chunk, at, count, chunk, end);
      at += count;
      this.#payloadRead += count;
      if (this.#payloadRead === this.#payloadSize) this.#endFrame();
    }
    return chunk.subarray(0, end);
  }

  /** Interprets the first two bytes of a frame. Returns what is wrong with them, if anything. */
  #checkStart(): string | undefined {
    const start = this.#header.readUInt16BE(0);
    const isFinal = (start & 0x8000) !== 0;
    const length = start & 0x7f;
    const opcode = (this.#opcode = (start >> 8) & 0xf);
    this.#headerSize = length === 127 ? maxHeaderBytes : length === 126 ? 8 : 6;
    if ((start & 0x7000) !== 0) return "reserved bits are set, but no extension was negotiated";
    if ((start & 0x80) === 0) return "the frame is not masked";
    if (opcode === Opcode.close || opcode === Opcode.ping || opcode === Opcode.pong) {
      if (opcode === Opcode.close && length === 1) return "truncated close code";
      return isFinal && length <= maxControlBytes ? undefined : "fragmented or oversized control frame";
    }
    if (opcode === Opcode.text) {
      this.faultCode = CloseCode.unsupportedData;
      return "expected binary messages, got text";
    }
    if (opcode !== (this.#isInMessage ? Opcode.continuation : Opcode.binary)) return `unexpected opcode ${opcode}`;
    this.#isInMessage = !isFinal;
    return undefined;
  }

  #readLength(): string | undefined {
    const header = this.#header;
    const length = header.readUInt8(1) & 0x7f;
    this.#payloadRead = 0;
    this.#payloadSize =
      length < 126 ? length : length === 126 ? header.readUInt16BE(2) : Number(header.readBigUInt64BE(2));
    return Number.isSafeInteger(this.#payloadSize) ? undefined : "invalid frame length";
  }

  /** Unmasks `count` bytes of the current frame into `to`. Returns the position after them. */
  #unmask(from: Uint8Array, at: number, count: number, to: Uint8Array, toAt: number): number {
    const key = this.#header.readInt32LE(this.#headerSize - 4);
    const shift = (this.#payloadRead % 4) * 8;
    const mask = (key >>> shift) | (key << (32 - shift));
    let i = 0;
    // Four bytes at a time, if there are enough to pay for the views.
    if (count >= 128) {
      const source = new DataView(from.buffer, from.byteOffset + at, count);
      const target = new DataView(to.buffer, to.byteOffset + toAt, count);
      for (; i + 4 <= count; i += 4) target.setInt32(i, source.getInt32(i, true) ^ mask, true);
    }
    for (; i < count; i++) to[toAt + i] = (from[at + i] as number) ^ (mask >>> ((i & 3) * 8));
    return toAt + count;
  }

  #endFrame(): void {
    if (this.#opcode === Opcode.ping) this.ping = copyBytes(this.#control, 0, this.#payloadSize);
    this.isClosed = this.#opcode === Opcode.close;
    if (this.isClosed && !isUtf8(this.#control.subarray(2, this.#payloadSize))) {
      this.faultCode = CloseCode.invalidPayload;
      this.#fail("the close reason is not UTF-8");
    }
    this.#headerRead = 0;
    this.#headerSize = 2;
  }

  #fail(problem: string | undefined): void {
    if (problem !== undefined) this.fault = new ProtocolFault(`Invalid WebSocket frame: ${problem}`);
  }
}

function isUtf8(bytes: Uint8Array): boolean {
  return (loadBuiltin("node:buffer") as typeof NodeBuffer).isUtf8(bytes);
}
