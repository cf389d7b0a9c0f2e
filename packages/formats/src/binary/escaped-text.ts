/**
 * A Thrift or proto2 `string` may hold any bytes. If they are not UTF-8, each byte from 0x80 becomes a lone surrogate
 * from U+DC80, as with Python's `surrogateescape` (PEP 383). Valid text has none, so they can be written back.
 */
import { tryReadUtf8, writeUtf8 } from "@pipit/codec/internal";

declare const TextDecoder: new (
  label: "utf-8",
  options: { ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

/** Bytes per `String.fromCharCode` call. Limited, as arguments use the stack. */
const stepBytes = 4096;

/** Decodes `bytes[start … end)` as UTF-8, or with escapes if it is invalid. */
export function readEscaped(bytes: Uint8Array, start: number, end: number): string {
  const valid = tryReadUtf8(bytes, start, end);
  if (valid !== undefined) return valid;
  let text = "";
  for (let at = start; at < end; at += stepBytes) {
    const units: number[] = [];
    for (let i = at; i < Math.min(at + stepBytes, end); i++) {
      const byte = bytes[i] as number;
      units.push(byte < 0x80 ? byte : 0xdc00 + byte);
    }
    text += String.fromCharCode(...units);
  }
  return text;
}

/** Shared, because a message may have a million invalid strings. */
let replacing: InstanceType<typeof TextDecoder> | undefined;

/** Decodes `bytes[start … end)` as UTF-8, and replaces invalid sequences with U+FFFD. */
export function readReplaced(bytes: Uint8Array, start: number, end: number): string {
  return (
    tryReadUtf8(bytes, start, end) ??
    (replacing ??= new TextDecoder("utf-8", { ignoreBOM: true })).decode(bytes.subarray(start, end))
  );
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
