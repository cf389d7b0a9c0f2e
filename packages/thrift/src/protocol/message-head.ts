/**
 * The Thrift message types. The type is sent with the method name and sequence id in the message header, which precedes
 * a call's arguments or result.
 */
import type { Writer } from "@pipit/codec";
import { maxVarintBytes, writeVarint32 } from "@pipit/formats/internal";
import { readUtf8 } from "@pipit/codec/internal";
import type { Protocol } from "./protocol.ts";

export const MessageType = { call: 1, reply: 2, exception: 3, oneway: 4 } as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

/** The maximum size of a method name, in bytes. */
export const maxNameBytes = 1024;

/** The first byte of a message in each protocol. The old, non-strict binary format starts with the name's length. */
export const firstByte = { binary: 0x80, compact: 0x82 } as const;

/** Writes a message header and returns its end position. The caller must reserve {@link mostHeadBytes}. */
export function writeHead(
  { bytes, view, pos }: Writer,
  protocol: Protocol,
  type: MessageType,
  name: Uint8Array,
  seqid: number,
): number {
  if (protocol.name === "binary") {
    view.setInt32(pos, 0x80010000 | type);
    view.setInt32(pos + 4, name.length);
    putBytes(bytes, pos + 8, name);
    view.setInt32(pos + 8 + name.length, seqid);
    return pos + 12 + name.length;
  }
  bytes[pos] = firstByte.compact;
  bytes[pos + 1] = (type << 5) | 1;
  const start = writeVarint32(bytes, writeVarint32(bytes, pos + 2, seqid >>> 0), name.length);
  putBytes(bytes, start, name);
  return start + name.length;
}

/** The maximum size of a message header. */
export function mostHeadBytes(name: Uint8Array): number {
  return 2 * maxVarintBytes + name.length;
}

/** Copies `from` into `bytes`. For a few bytes, a loop is faster than `set`. */
function putBytes(bytes: Uint8Array, start: number, from: Uint8Array): void {
  for (let i = 0; i < from.length; i++) bytes[start + i] = from[i] as number;
}

/** A reusable parser for message headers. Its fields describe the last header that was read. */
export class HeadReader {
  type = 0;
  /** The offset at which the method name starts in the last header that was read. */
  nameStart = 0;
  nameEnd = 0;
  seqid = 0;
  /** The offset just after the message header, where the call's arguments or result begin. */
  bodyStart = 0;

  /** Parses a header. Returns `malformed` if it is invalid, and `cut` if more bytes are needed. */
  read(protocol: Protocol, bytes: Uint8Array, start: number, end: number): "ok" | "malformed" | "cut" {
    return protocol.name === "binary" ? this.#binary(bytes, start, end) : this.#compact(bytes, start, end);
  }

  #binary(bytes: Uint8Array, start: number, end: number): "ok" | "malformed" | "cut" {
    if (end - start < 4) return "cut";
    const first = i32(bytes, start);
    const isStrict = first < 0;
    if (isStrict && first >> 16 !== -0x7fff) return "malformed";
    if (isStrict && end - start < 8) return "cut";
    const nameStart = start + (isStrict ? 8 : 4);
    const size = isStrict ? i32(bytes, start + 4) : first;
    if (size < 0 || size > maxNameBytes) return "malformed";
    const nameEnd = nameStart + size;
    this.bodyStart = nameEnd + (isStrict ? 4 : 5);
    if (this.bodyStart > end) return "cut";
    this.type = (isStrict ? first : (bytes[nameEnd] as number)) & 255;
    this.seqid = i32(bytes, this.bodyStart - 4);
    this.nameStart = nameStart;
    this.nameEnd = nameEnd;
    return "ok";
  }

  #compact(bytes: Uint8Array, start: number, end: number): "ok" | "malformed" | "cut" {
    if (end - start < 2) return "cut";
    const second = bytes[start + 1] as number;
    if (bytes[start] !== firstByte.compact || (second & 31) !== 1) return "malformed";
    this.type = second >> 5;
    this.bodyStart = start + 2;
    const seqid = this.#varint(bytes, end);
    const size = this.#varint(bytes, end);
    if (seqid === undefined || size === undefined) return end - start < 12 ? "cut" : "malformed";
    if (size < 0 || size > maxNameBytes) return "malformed";
    this.nameStart = this.bodyStart;
    this.nameEnd = this.bodyStart += size;
    if (this.bodyStart > end) return "cut";
    this.seqid = seqid;
    return "ok";
  }

  /** Decodes the method name of the last header. @throws Fault if it is not UTF-8 */
  name(bytes: Uint8Array): string {
    return readUtf8(bytes, this.nameStart, this.nameEnd);
  }

  /** Whether the method name of the last header equals `name`. */
  hasName(bytes: Uint8Array, name: Uint8Array): boolean {
    const { nameStart, nameEnd } = this;
    if (nameEnd - nameStart !== name.length) return false;
    for (let i = 0; i < name.length; i++) if (bytes[nameStart + i] !== name[i]) return false;
    return true;
  }

  /** Reads a 32-bit varint of the message header, and advances `bodyStart`. Undefined if incomplete or too long. */
  #varint(bytes: Uint8Array, end: number): number | undefined {
    let value = 0;
    for (let shift = 0; shift < 35 && this.bodyStart < end; shift += 7) {
      const byte = bytes[this.bodyStart++] as number;
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
    return undefined;
  }
}

/** Reads a big-endian 32-bit integer. */
export function i32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  );
}
