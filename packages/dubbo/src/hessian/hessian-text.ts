import { fail, failTruncated, readLatin1, unitAt, unitCount, writeUtf8 } from "@pipit/codec/internal";

// Hessian2 strings. The length counts UTF-16 code units of 1 to 3 bytes each: a character above U+FFFF is two 3-byte
// surrogates, as in Java's modified UTF-8. The reader also accepts the 4-byte form that some writers send.

/** Maximum UTF-16 code units passed to one `String.fromCharCode` call, since engines limit the argument count. */
const pieceUnits = 4096;
const units: number[] = [];

/** A decoded string and its end position. */
export interface ReadText {
  readonly text: string;
  readonly end: number;
}

/** Decodes a string of `length` bytes if it is all ASCII (fast path). Undefined otherwise, or if it passes `end`. */
export function readAscii(bytes: Uint8Array, start: number, end: number, length: number): string | undefined {
  if (length > end - start) return undefined;
  let allBits = 0;
  for (let i = start; i < start + length; i++) allBits |= bytes[i] as number;
  return allBits < 0x80 ? readLatin1(bytes, start, start + length) : undefined;
}

/** Decodes a Hessian2 string of `length` UTF-16 code units at `start`. Returns the text and its end position. */
export function readUnits(bytes: Uint8Array, start: number, end: number, length: number): ReadText {
  // Each code unit takes at least one byte, so this rejects a huge length.
  if (length > end - start) failTruncated();
  let pos = start;
  let left = length;
  let text = "";
  while (left > 0) {
    units.length = 0;
    const most = Math.min(left, pieceUnits);
    while (units.length < most) pos = readUnit(bytes, pos, end);
    left -= units.length;
    text += String.fromCharCode(...units);
  }
  return { text, end: pos };
}

/** Decodes one UTF-8 sequence and appends its UTF-16 code units to the shared buffer. Returns the end position. */
function readUnit(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start] as number;
  if (first < 0x80 && start < end) {
    units.push(first);
    return start + 1;
  }
  const size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (start + size > end) failTruncated();
  let code = first & (0xff >> (size + 1));
  for (let i = 1; i < size; i++) {
    const byte = bytes[start + i] as number;
    if ((byte & 0xc0) !== 0x80) fail("text", "expected UTF-8 in a Hessian string");
    code = (code << 6) | (byte & 0x3f);
  }
  if (first < 0xc0 || first > 0xf7 || code > 0x10ffff) fail("text", "expected UTF-8 in a Hessian string");
  // Above U+FFFF, UTF-16 needs a surrogate pair (RFC 2781, section 2.1).
  if (code > 0xffff) units.push(0xd800 + ((code - 0x10000) >> 10), 0xdc00 | (code & 0x3ff));
  else units.push(code);
  return start + size;
}

/** String length up to which a JavaScript loop encodes UTF-8 faster than a call to the native encoder. */
const loopUnits = 24;
const surrogates = /[\ud800-\udfff]/;

/** Writes a string's characters in Hessian2, and returns the end position. Needs 3 free bytes per code unit. */
export function writeUnits(bytes: Uint8Array, start: number, text: string): number {
  const length = unitCount(text);
  // The encoding differs from UTF-8 only for surrogates.
  if (length > loopUnits && !surrogates.test(text)) return start + writeUtf8(bytes, start, text);
  let pos = start;
  for (let i = 0; i < length; i++) {
    const unit = unitAt(text, i);
    if (unit < 0x80) bytes[pos++] = unit;
    else if (unit < 0x800) {
      bytes[pos++] = 0xc0 | (unit >> 6);
      bytes[pos++] = 0x80 | (unit & 0x3f);
    } else {
      bytes[pos++] = 0xe0 | (unit >> 12);
      bytes[pos++] = 0x80 | ((unit >> 6) & 0x3f);
      bytes[pos++] = 0x80 | (unit & 0x3f);
    }
  }
  return pos;
}
