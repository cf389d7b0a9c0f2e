// Tested in value-digest.test.ts.
import { unitAt, unitCount } from "@pipit/codec/internal";

const initialBytes = 4096;

/** The largest buffer that is kept between uses. */
const maxKeptBytes = 1024 * 1024;

/** From this length, `TextEncoder` is faster than a loop. */
const minNativeLength = 96;

/** Matches printable ASCII without `"` and `\`, which is quoted much faster without `JSON.stringify`. */
const needsNoEscapes = /^[ !#-[\]-~]*$/;

/** Builds a text as UTF-8, which is faster than joining strings, and takes no heap memory for the parts. */
export class TextBuffer {
  readonly #encoder = new TextEncoder();
  readonly #decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  #bytes = new Uint8Array(initialBytes);
  #byteLength = 0;
  #extraBytes = 0;

  get byteLength(): number {
    return this.#byteLength;
  }

  /** The length of the text as a string, in UTF-16 code units. */
  get length(): number {
    return this.#byteLength - this.#extraBytes;
  }

  /** Appends one ASCII character. */
  character(ascii: string): void {
    this.#reserve(1)[this.#byteLength++] = ascii.charCodeAt(0);
  }

  /** Appends a string that has no lone surrogates. */
  text(text: string): void {
    const length = unitCount(text);
    if (length >= minNativeLength) return this.#encode(text);
    const bytes = this.#reserve(length);
    const start = this.#byteLength;
    for (let i = 0; i < length; i++) {
      const code = unitAt(text, i);
      if (code > 0x7f) return this.#encode(text);
      bytes[start + i] = code;
    }
    this.#byteLength = start + length;
  }

  /** Appends what `String` returns for a number. */
  number(value: number): void {
    if (!(value >= 0 && (value | 0) === value)) return this.text(`${value}`);
    let digits = 1;
    for (let limit = 10; limit <= value; limit *= 10) digits++;
    const bytes = this.#reserve(digits);
    const start = this.#byteLength;
    for (let at = start + digits - 1, rest = value | 0; at >= start; at--, rest = (rest / 10) | 0)
      bytes[at] = 0x30 + (rest % 10);
    this.#byteLength = start + digits;
  }

  /** Appends what `JSON.stringify` returns for a string. */
  quoted(text: string): void {
    const length = unitCount(text);
    if (length >= minNativeLength) return this.#encode(needsNoEscapes.test(text) ? `"${text}"` : JSON.stringify(text));
    const bytes = this.#reserve(length + 2);
    let at = this.#byteLength;
    bytes[at++] = 0x22;
    for (let i = 0; i < length; i++) {
      const code = unitAt(text, i);
      if (code < 0x20 || code > 0x7f || code === 0x22 || code === 0x5c) return this.#encode(JSON.stringify(text));
      bytes[at++] = code;
    }
    bytes[at++] = 0x22;
    this.#byteLength = at;
  }

  /** Cuts the text back to an earlier `byteLength` and `length`. Returns the removed bytes, valid until the next append. */
  cut(byteLength: number, length: number): Uint8Array {
    const removed = this.#bytes.subarray(byteLength, this.#byteLength);
    this.#byteLength = byteLength;
    this.#extraBytes = byteLength - length;
    return removed;
  }

  /** Returns what `append` appends, and removes it. */
  capture(append: () => void): string {
    const { byteLength, length } = this;
    append();
    return this.#decoder.decode(this.cut(byteLength, length));
  }

  /** Empties the text, and frees the memory of a long one. */
  clear(): void {
    if (this.#bytes.length > maxKeptBytes) this.#bytes = new Uint8Array(initialBytes);
    this.#byteLength = this.#extraBytes = 0;
  }

  #encode(text: string): void {
    // A UTF-16 code unit takes at most three bytes.
    const { written } = this.#encoder.encodeInto(text, this.#reserve(3 * text.length).subarray(this.#byteLength));
    this.#byteLength += written;
    this.#extraBytes += written - text.length;
  }

  #reserve(count: number): Uint8Array {
    if (this.#byteLength + count > this.#bytes.length) this.#grow(count);
    return this.#bytes;
  }

  #grow(count: number): void {
    const bytes = new Uint8Array(2 * this.#byteLength + count);
    bytes.set(this.#bytes.subarray(0, this.#byteLength));
    this.#bytes = bytes;
  }
}
