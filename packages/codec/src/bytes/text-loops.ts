// `#text-decoders` outside of web pages. For short strings, the loop for UTF-8 is faster than a native call. The other
// loops serve runtimes without `Buffer` whose `TextDecoder` may know only UTF-8, such as React Native. A web page uses
// the loop for UTF-8 too, but only for short strings.

type ReadUtf16 = (bytes: Uint8Array, view: DataView, start: number, end: number) => string;

/** The bytes that are converted to a string per step. */
const pieceBytes = 8192;

/** Scratch memory for one chunk of UTF-16 code units, allocated on first use. */
let units: DataView | undefined;
let unitBytes: Uint8Array;

/** Reads UTF-8 by converting it to UTF-16 first. Returns `undefined` if it is invalid. */
export function decodeUtf8(bytes: Uint8Array, start: number, end: number, readUtf16: ReadUtf16): string | undefined {
  if (units === undefined) {
    unitBytes = new Uint8Array(pieceBytes);
    units = new DataView(unitBytes.buffer);
  }
  const view = units;
  let text = "";
  let pos = start;
  while (pos < end) {
    // Leave one code unit spare, because the last character may take two.
    const stop = Math.min(end, pos + pieceBytes / 2 - 1);
    let size = 0;
    while (pos < stop) {
      let unit = bytes[pos++] as number;
      if (unit >= 0x80) {
        const second = bytes[pos++] as number;
        if (unit < 0xc2 || (second & 0xc0) !== 0x80) return undefined;
        if (unit < 0xe0) unit = ((unit & 31) << 6) | (second & 63);
        else {
          const third = bytes[pos++] as number;
          if ((third & 0xc0) !== 0x80) return undefined;
          const rest = ((second & 63) << 6) | (third & 63);
          if (unit < 0xf0) {
            unit = ((unit & 15) << 12) | rest;
            if (unit < 0x800 || (unit & 0xf800) === 0xd800) return undefined;
          } else {
            const fourth = bytes[pos++] as number;
            const point = ((unit & 15) << 18) | (rest << 6) | (fourth & 63);
            if ((fourth & 0xc0) !== 0x80 || point < 0x10000 || point > 0x10ffff) return undefined;
            view.setUint16(size, 0xd800 + ((point - 0x10000) >> 10), true);
            size += 2;
            unit = 0xdc00 | (point & 0x3ff);
          }
        }
      }
      view.setUint16(size, unit, true);
      size += 2;
    }
    text += readUtf16(unitBytes, view, 0, size);
  }
  return pos === end ? text : undefined;
}

/** Reads UTF-16, little-endian. Keeps lone surrogates. */
export function decodeUtf16(_bytes: Uint8Array, view: DataView, start: number, end: number): string {
  let text = "";
  for (let i = start; i < end; i += 2) text += String.fromCharCode(view.getUint16(i, true));
  return text;
}

/** Reads Latin-1. */
export function decodeLatin1(bytes: Uint8Array, start: number, end: number): string {
  let text = "";
  for (let at = start; at < end; at += pieceBytes) {
    text += String.fromCharCode.apply(null, bytes.subarray(at, Math.min(at + pieceBytes, end)) as unknown as number[]);
  }
  return text;
}

/** Reads one character per byte. Callers may rely only on the ASCII characters. */
export function decodeAscii(bytes: Uint8Array, start: number, end: number): string {
  return decodeLatin1(bytes, start, end);
}
