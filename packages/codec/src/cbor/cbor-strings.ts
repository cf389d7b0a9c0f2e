import {
  bytes,
  end,
  expected,
  indefiniteLength,
  pos,
  positionAfter,
  readLength,
  seek,
  setFaultPos,
  takeBreak,
  view,
  views,
} from "./cbor-input.ts";
import { countHeavyValue } from "../bytes/heavy-values.ts";
import { readAsciiParts, readLatin1, readSingleUtf8 } from "../bytes/text-encodings.ts";

/** How many bytes the CBOR decoder converts to text in one native call. ASCII strings are sliced from the result. */
const pageBytes = 4096;
// Longer strings would retain and overlap chunks.
/** The longest string, in bytes, that is cut from a pre-decoded chunk of input. Longer strings are decoded alone. */
const longTextBytes = 256;
/** How many strings of a CBOR message are decoded singly, before the decoder slices strings from larger chunks. */
const stringsBeforePages = 2;

/** The decoded chunk of the input that short ASCII strings are sliced from, and its byte range in the message. */
let page = "";
let pageStart = 0;
let pageEnd = 0;
let stringCount = 0;

/** Frees the text chunk from which the CBOR decoder slices short strings. Call it at the end of a message. */
export function closePages(): void {
  page = "";
  stringCount = pageEnd = 0;
}

/** Reads the next `length` bytes as text. */
export function readText(length: number): string {
  const start = pos;
  const stop = positionAfter(length);
  seek(stop);
  if (length > longTextBytes) return readUtf8Text(start, stop);
  // The upper bit of any byte is set if the text is not ASCII.
  let allBits = 0;
  if (length < 4) {
    for (let i = start; i < stop; i++) allBits |= bytes[i]!;
  } else {
    // Four bytes at a time. The last four may overlap those before.
    for (let i = start; i < stop - 4; i += 4) allBits |= view.getInt32(i);
    allBits |= view.getInt32(stop - 4);
  }
  if ((allBits & 0x80808080) !== 0) return readUtf8Text(start, stop);
  if (stop > pageEnd || start < pageStart) {
    if (stringCount++ < stringsBeforePages) {
      return readLatin1(bytes, start, stop);
    }
    pageStart = start;
    pageEnd = Math.min(start + pageBytes, end);
    page = readAsciiParts(bytes, start, pageEnd);
  }
  // `page.substring` is slower once any class extends `String`.
  return String.prototype.substring.call(page, start - pageStart, stop - pageStart);
}

function readUtf8Text(start: number, stop: number): string {
  setFaultPos(start);
  return readSingleUtf8(bytes, start, stop);
}

/** Decodes a CBOR text string of any length, including an indefinite-length string that is sent in chunks. */
export function readLongText(info: number, at: number): string {
  const length = readLength(info, at, 1);
  if (length !== indefiniteLength) return readText(length);
  let joined = "";
  while (!takeBreak()) joined += readText(readChunkLength(3));
  return joined;
}

/** Reads the length of the next chunk of an indefinite-length CBOR string. Throws if the chunk's type is wrong. */
function readChunkLength(major: number): number {
  const at = pos;
  seek(positionAfter(1));
  const head = bytes[at]!;
  if (head >> 5 !== major || head % 32 === 31) expected("a definite-length chunk of the same string type", at);
  return readLength(head & 31, at, 1);
}

/** Reads a byte string. */
export function readBytes(info: number, at: number): Uint8Array {
  const length = readLength(info, at, 1);
  setFaultPos(at);
  countHeavyValue();
  const start = pos;
  if (length !== indefiniteLength) {
    seek(start + length);
    if (views) return new Uint8Array(bytes.buffer, bytes.byteOffset + start, length);
    return new Uint8Array(bytes.subarray(start, pos));
  }
  // The first round adds up the size, the second copies.
  let joined = new Uint8Array(0);
  for (let round = 0; round < 2; round++) {
    let size = 0;
    seek(start);
    while (!takeBreak()) {
      const length = readChunkLength(2);
      if (round > 0) joined.set(bytes.subarray(pos, pos + length), size);
      size += length;
      seek(pos + length);
    }
    if (round === 0) joined = new Uint8Array(size);
  }
  return joined;
}
