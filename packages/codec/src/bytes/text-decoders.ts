// `#text-decoders` in a web page, where `TextDecoder` is several times as fast as the loops of text-loops.ts.
import { fail } from "./fault.ts";

interface Decoder {
  decode(bytes: Uint8Array): string;
}

declare const TextDecoder: new (label: string, options: { fatal: boolean; ignoreBOM: boolean }) => Decoder;

/** Creates a decoder that throws at invalid text, and keeps a byte order mark. */
function decoderOf(label: string): Decoder {
  return new TextDecoder(label, { fatal: true, ignoreBOM: true });
}

let utf8: Decoder | undefined;
let utf16: Decoder | undefined;
let windows1252: Decoder | undefined;

/** Reads UTF-8. Returns `undefined` if it is invalid. */
export function decodeUtf8(bytes: Uint8Array, start: number, end: number): string | undefined {
  utf8 ??= decoderOf("utf-8");
  try {
    return utf8.decode(bytes.subarray(start, end));
  } catch {
    return undefined;
  }
}

/** Reads UTF-16, little-endian. Throws at a lone surrogate. */
export function decodeUtf16(bytes: Uint8Array, _view: DataView, start: number, end: number): string {
  utf16 ??= decoderOf("utf-16le");
  try {
    return utf16.decode(bytes.subarray(start, end));
  } catch {
    return fail("text", "expected text, got a lone surrogate");
  }
}

/** Reads one character per byte. Only the ASCII characters are exact. */
export function decodeAscii(bytes: Uint8Array, start: number, end: number): string {
  return (windows1252 ??= decoderOf("windows-1252")).decode(bytes.subarray(start, end));
}

/** The characters that Windows-1252 has for the bytes 0x80 to 0x9F, where Latin-1 has control characters. */
const windowsCharacters = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";

/** Reads Latin-1. The label `latin1` also means Windows-1252 (https://encoding.spec.whatwg.org/#names-and-labels). */
export function decodeLatin1(bytes: Uint8Array, start: number, end: number): string {
  return decodeAscii(bytes, start, end).replace(/[^\x00-\xff]/g, (character) =>
    String.fromCharCode(0x80 + windowsCharacters.indexOf(character)),
  );
}
