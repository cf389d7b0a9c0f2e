/**
 * A Thrift or proto2 `string` may hold any bytes. If they are not UTF-8, each byte from 0x80 becomes a lone surrogate
 * from U+DC80, as with Python's `surrogateescape` (PEP 383). Valid text has none, so they can be written back.
 */
import { readUtf8, writeUtf8 } from "../bytes/text-encodings.ts";

/** Bytes per `String.fromCharCode` call. Limited, as arguments use the stack. */
const stepBytes = 4096;

/** Decodes `bytes[start … end)` as UTF-8, or with escapes if it is invalid. */
export function readEscaped(bytes: Uint8Array, start: number, end: number): string {
  try {
    return readUtf8(bytes, start, end);
  } catch {
    let text = "";
    for (let at = start; at < end; at += stepBytes) {
      const step = bytes.subarray(at, Math.min(at + stepBytes, end));
      text += String.fromCharCode(...Array.from(step, (byte) => (byte < 0x80 ? byte : 0xdc00 + byte)));
    }
    return text;
  }
}

/** Whether `value` is a string that contains escaped bytes. */
export function hasEscapes(value: unknown): value is string {
  return typeof value === "string" && /[\udc80-\udcff]/u.test(value);
}

/** Encodes a string as UTF-8, and its escapes as the bytes that they stand for. */
export function bytesOfEscaped(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length * 3);
  let pos = 0;
  for (const character of text) {
    const code = character.charCodeAt(0);
    if (code < 0x80 || (code >= 0xdc80 && code <= 0xdcff)) bytes[pos++] = code;
    else pos += writeUtf8(bytes, pos, character);
  }
  return bytes.subarray(0, pos);
}
