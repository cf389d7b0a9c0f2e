/** Reads the text sections at the end of a message (docs/codec-format.md, section 5). */
import { fail, failTruncated } from "./fault.ts";
import { viewOf } from "./reader.ts";
import { readLatin1, readUtf8, readUtf16, rejectLoneSurrogatesUtf16 } from "./text-encodings.ts";

/** Narrow text is decoded in pages of this size, and strings are sliced from them. A slice keeps its page alive. */
const pageBytes = 4096;
/** Strings of at least this length are decoded individually. */
const minDirectBytes = 1024;

/** Wide text with more code units is also split into pages, so that a short slice does not keep all of it alive. */
const maxWholeUnits = 32_768;
/** The page size for wide text, in UTF-16 code units. */
const pageUnits = 4096;

/** Copies a string. In V8, a substring is a reference that keeps the whole parent string alive. */
function copyOf(text: string): string {
  return ` ${text}`.slice(1);
}

/** Takes strings from the text sections of one message, in order. */
export class TextReader {
  #bytes!: Uint8Array;
  #view: DataView | undefined;
  /** The range of narrow text that is not consumed yet. Compiled code reads narrow strings without this class. */
  start = 0;
  end = 0;
  /** The current page, and its byte range. */
  #page = "";
  #pageStart = 0;
  #pageEnd = 0;
  /** The wide text, decoded on first use. */
  #wide: string | undefined;
  #wideStart = 0;
  #wideEnd = 0;
  #utf16 = false;
  /** The current slice of a long non-Latin-1 text section, and its range in that section. */
  #widePage = "";
  #widePageStart = 0;
  #widePageEnd = 0;
  /** The number of wide code units consumed. */
  #wideTaken = 0;
  /** The start position of the length that {@link #readLengthBackwards} last read. */
  #lengthStart = 0;

  /** Finds the text sections of the message `bytes[start..end]`. Returns the position where its data ends. */
  open(bytes: Uint8Array, view: DataView | undefined, start: number, end: number): number {
    this.#bytes = bytes;
    this.#view = view;
    this.#wideTaken = this.#widePageEnd = 0;
    this.#wide = undefined;
    if (end <= start) failTruncated();
    let pos = end - 1;
    const last = bytes[pos] as number;
    if (last < 128 && (last & 1) === 0) {
      this.#wideStart = this.#wideEnd = this.end = pos;
      this.start = pos - (last >> 1);
    } else {
      pos = this.#openLong(start, end);
    }
    if (this.start < start) failTruncated();
    this.#pageStart = this.#pageEnd = this.start;
    return this.start;
  }

  /** The slow path of {@link open}: more than 63 narrow characters, or any wide text. */
  #openLong(start: number, end: number): number {
    const narrow = this.#readLengthBackwards(start, end);
    const narrowSize = Math.floor(narrow / 2);
    this.#wideStart = this.#wideEnd = this.#lengthStart;
    if (narrow % 2 === 1) {
      const wide = this.#readLengthBackwards(start, this.#lengthStart);
      const size = Math.floor(wide / 2);
      this.#utf16 = wide % 2 === 1;
      if (size === 0 || (this.#utf16 && size % 2 === 1))
        fail("malformed", "invalid size of the message's non-ASCII text section");
      this.#wideEnd = this.#lengthStart;
      this.#wideStart = this.#lengthStart - size;
    }
    this.end = this.#wideStart;
    this.start = this.end - narrowSize;
    return this.#lengthStart;
  }

  /** Reads the length that ends at `end`, from its last byte to its first. */
  #readLengthBackwards(start: number, end: number): number {
    let pos = end;
    let value = 0;
    for (let scale = 1, count = 0; count < 6; scale *= 128, count++) {
      if (pos <= start) failTruncated();
      const byte = this.#bytes[--pos] as number;
      value += (byte & 127) * scale;
      if (byte < 128) {
        if (byte === 0 && count > 0) fail("malformed", "string length is an over-long varint");
        this.#lengthStart = pos;
        return value;
      }
    }
    fail("malformed", "encoded string length too large");
  }

  /** Takes the next string, of `units` UTF-16 units, from the narrow or the wide text. */
  take(units: number, wide: boolean): string {
    if (wide) return this.#takeWide(units);
    const start = this.start;
    const end = start + units;
    if (end > this.end) failTruncated();
    this.start = end;
    if (end > this.#pageEnd) {
      if (units >= minDirectBytes) {
        this.#pageEnd = 0;
        return readLatin1(this.#bytes, start, end);
      }
      this.#pageStart = start;
      this.#pageEnd = Math.min(start + pageBytes, this.end);
      this.#page = readLatin1(this.#bytes, start, this.#pageEnd);
    }
    return this.#page.substring(start - this.#pageStart, end - this.#pageStart);
  }

  #takeWide(units: number): string {
    this.#wide ??= this.#readWide();
    const end = this.#wideTaken + units;
    if (end > this.#wide.length || this.#wideStart === this.#wideEnd) failTruncated();
    // The text has no lone surrogates, so a string splits a pair only if a low surrogate follows it.
    if (units === 0 || (end < this.#wide.length && (this.#wide.charCodeAt(end) & 0xfc00) === 0xdc00)) {
      fail("malformed", "non-ASCII string is empty or splits a surrogate pair");
    }
    const start = this.#wideTaken;
    this.#wideTaken = end;
    return this.#wide.length > maxWholeUnits ? this.#cutWide(this.#wide, start, end) : this.#wide.substring(start, end);
  }

  /** Slices a long wide text without keeping all of it alive. */
  #cutWide(wide: string, start: number, end: number): string {
    if (end - start >= minDirectBytes) return copyOf(wide.substring(start, end));
    if (end > this.#widePageEnd) {
      this.#widePageStart = start;
      this.#widePageEnd = start + pageUnits;
      this.#widePage = copyOf(wide.substring(start, this.#widePageEnd));
    }
    return this.#widePage.substring(start - this.#widePageStart, end - this.#widePageStart);
  }

  /** Decodes and validates the wide section. */
  #readWide(): string {
    const bytes = this.#bytes;
    const start = this.#wideStart;
    const end = this.#wideEnd;
    if (!this.#utf16) return readUtf8(bytes, start, end);
    const view = this.#view ?? viewOf(bytes);
    const text = readUtf16(bytes, view, start, end);
    rejectLoneSurrogatesUtf16(view, start, end, text);
    return text;
  }

  /** Finishes the message. Throws if any text is unconsumed. */
  close(): void {
    if (this.start !== this.end) fail("trailing", "bytes left over after the message's last string");
    this.closeWide();
  }

  /** Finishes the wide text. Compiled code calls only this method, because it reads narrow strings itself. */
  closeWide(): void {
    const taken = this.#wide?.length;
    // Compiled code reuses its reader, which would otherwise keep the message in memory.
    this.#bytes = this.#view = this.#wide = undefined as never;
    if (this.#wideStart !== this.#wideEnd && taken !== this.#wideTaken) {
      fail("trailing", "bytes left over after the message's last non-ASCII string");
    }
  }
}
