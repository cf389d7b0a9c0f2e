// `#utf8-decoder` in a web page, which has a decoder of its own.

interface Decoder {
  decode(bytes: Uint8Array): string;
}

declare const TextDecoder: new (label: "utf-8", options: { fatal: boolean; ignoreBOM: boolean }) => Decoder;

let decoder: Decoder | undefined;

/** Reads UTF-8, and keeps a byte order mark. Returns `undefined` if it is invalid. */
export function decodeUtf8(bytes: Uint8Array, start: number, end: number): string | undefined {
  decoder ??= new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  try {
    return decoder.decode(bytes.subarray(start, end));
  } catch {
    return undefined;
  }
}
