import { Reader, Writer } from "@pipit/codec";
import { copyBytes, readLatin1, readUtf8 } from "@pipit/codec/internal";
import { assertMetadataSize, ProtocolFault } from "@pipit/connection/internal";
import { maxMetadataBytes, Metadata } from "@pipit/core";
import { severalValues } from "@pipit/core/internal";
import { encodeText, readByte, readVarint, skipBlock, writeBlock, writeByte, writeText, writeVarint } from "./bytes.ts";

/**
 * The kinds of metadata pairs. The last three describe several values, and come before the `text` or `bytes` pair of
 * their name. A peer that keeps only the last pair of each name therefore gets one value.
 */
const Kind = { text: 0, bytes: 1, laterText: 2, laterBytes: 3, textLengths: 4 } as const;

const nameSlots = 64;

/** Recently read names, by a hash of their bytes. Most calls repeat them, and a known string need not be hashed again. */
const recentNames: string[] = /* @__PURE__ */ Array.from({ length: nameSlots }, () => "");

/** The buffer that all metadata is encoded into. */
let scratch: Writer | undefined;

/**
 * Encodes metadata as pairs. The result is valid only until the next call.
 *
 * @throws RpcError `invalid_argument` above `maxBytes`
 */
export function borrowedPairs(metadata: Metadata, maxBytes: number = maxMetadataBytes): Uint8Array {
  // Taken while in use, so that a buffer that grew for oversized metadata is not kept.
  const writer = scratch ?? new Writer(1024);
  scratch = undefined;
  writePairs(writer, metadata, true);
  if (writer.pos > maxBytes) {
    assertMetadataSize(metadata, maxBytes);
    // The lengths of joined text values take a few bytes more than `byteLength` counts.
    writePairs(writer, metadata, false);
  }
  scratch = writer;
  return writer.bytes.subarray(0, writer.pos);
}

/** Encodes metadata into a new byte array. @throws RpcError `invalid_argument` above `maxBytes` */
export function metadataBytes(metadata: Metadata, maxBytes?: number): Uint8Array {
  return copyBytes(borrowedPairs(metadata, maxBytes));
}

function writePairs(writer: Writer, metadata: Metadata, withLengths: boolean): void {
  writer.pos = 0;
  for (const [name, value] of metadata) {
    const values = severalValues(metadata, name);
    if (values === undefined) writePair(writer, name, value, Kind.text);
    else if (values.every((one) => typeof one === "string")) {
      const lengths = new Writer(16);
      for (const text of values) writeVarint(lengths, encodeText(text).length);
      if (withLengths) writePair(writer, name, lengths.take(), Kind.textLengths - 1);
      writePair(writer, name, value, Kind.text);
    } else {
      for (const later of values.slice(1)) writePair(writer, name, later, Kind.laterText);
      writePair(writer, name, values[0] ?? value, Kind.text);
    }
  }
}

/** Writes one pair, whose kind is `textKind` for a string and one more for bytes. */
function writePair(writer: Writer, name: string, value: string | Uint8Array, textKind: number): void {
  writeText(writer, name);
  writeByte(writer, typeof value === "string" ? textKind : textKind + 1);
  if (typeof value === "string") writeText(writer, value);
  else writeBlock(writer, value);
}

/** Reads metadata pairs up to the reader's end. @throws ProtocolFault */
export function readMetadata(reader: Reader, maxBytes: number = maxMetadataBytes): Metadata {
  if (reader.end - reader.pos > maxBytes) {
    throw new ProtocolFault(`Metadata of ${reader.end - reader.pos} bytes: at most ${maxBytes} are accepted`);
  }
  try {
    return readPairs(reader, maxBytes);
  } catch (error) {
    if (error instanceof ProtocolFault) throw error;
    throw new ProtocolFault(error instanceof TypeError ? error.message : "String field in a frame is not UTF-8");
  }
}

function readPairs(reader: Reader, maxBytes: number): Metadata {
  const { bytes } = reader;
  const metadata = new Metadata();
  let later: (string | Uint8Array)[] | undefined;
  let lengths: Reader | undefined;
  while (reader.pos < reader.end) {
    const name = readName(bytes, skipBlock(reader, 128), reader.pos);
    const kind = readByte(reader);
    const start = skipBlock(reader, maxBytes);
    const end = reader.pos;
    const isText = kind === Kind.text || kind === Kind.laterText;
    const value = isText ? readUtf8(bytes, start, end) : copyBytes(bytes, start, end - start);
    if (kind === Kind.textLengths) lengths = new Reader(bytes, start, end);
    else if (kind === Kind.laterText || kind === Kind.laterBytes) (later ??= []).push(value);
    else {
      if (lengths === undefined) metadata.set(name, value);
      else appendParts(metadata, name, bytes.subarray(start, end), lengths);
      if (later !== undefined) for (const one of later) metadata.append(name, one);
      later = lengths = undefined;
    }
  }
  return metadata;
}

/** Reads a name, in lower case: a peer must not choose the spelling with which a gateway passes it on to Java. */
function readName(bytes: Uint8Array, start: number, end: number): string {
  const size = end - start;
  const slot = (7 * size + (bytes[end - 1] as number)) % nameSlots;
  const recent = recentNames[slot] as string;
  let isSame = recent.length === size;
  for (let i = 0; isSame && i < size; i++) isSame = recent.charCodeAt(i) === bytes[start + i];
  return isSame ? recent : (recentNames[slot] = readLatin1(bytes, start, end).toLowerCase());
}

/** Splits joined text values, whose separator is `; ` for `cookie` and otherwise a comma. */
function appendParts(metadata: Metadata, name: string, joined: Uint8Array, lengths: Reader): void {
  for (let start = 0; lengths.pos < lengths.end;) {
    const end = start + readVarint(lengths);
    if (end > joined.length) throw new ProtocolFault("Metadata values are shorter than their lengths");
    metadata.append(name, readUtf8(joined, start, end));
    start = end + (name === "cookie" ? 2 : 1);
  }
}
