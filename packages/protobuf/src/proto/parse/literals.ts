/** Parses the number and string literals of a `.proto` file. */

/** Parses a decimal, hexadecimal (`0x`) or octal (`0`) integer. Undefined if the text is not an integer. */
export function parseIntegerLiteral(text: string): bigint | undefined {
  if (/^0[0-7]+$/.test(text)) return BigInt(`0o${text.slice(1)}`);
  return /^(?:0|[1-9]\d*|0[xX][\da-fA-F]+)$/.test(text) ? BigInt(text) : undefined;
}

const { TextEncoder } = globalThis as unknown as { TextEncoder: new () => { encode(text: string): Uint8Array } };

const escapes: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 };

/** Decodes a string literal without its quotes. Escapes such as `\xff` are single bytes, and need not be UTF-8. */
export function bytesOfLiteral(literal: string): Uint8Array {
  const encoder = new TextEncoder();
  const bytes: number[] = [];
  const parts = literal.matchAll(
    /[^\\]+|\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|u([\da-fA-F]{4}(?:\\u[\da-fA-F]{4})*)|U([\da-fA-F]{8})|([^]))/g,
  );
  for (const [whole, octal, hex, short, long, other] of parts) {
    if (octal !== undefined) bytes.push(Number.parseInt(octal, 8) & 0xff);
    else if (hex !== undefined) bytes.push(Number.parseInt(hex, 16));
    else if (other !== undefined) bytes.push(escapes[other] ?? other.charCodeAt(0));
    else {
      // Adjacent `\u` escapes are encoded together, because they may be a surrogate pair.
      const text = (short ?? long)?.split("\\u").map(characterOf).join("") ?? whole;
      for (const byte of encoder.encode(text)) bytes.push(byte);
    }
  }
  return Uint8Array.from(bytes);
}

function characterOf(hex: string): string {
  return String.fromCodePoint(Math.min(Number.parseInt(hex, 16), 0x10ffff));
}

/** Returns the first invalid escape sequence in a string literal without its quotes. */
export function invalidEscape(literal: string): string | undefined {
  const escapesOf = literal.match(/\\(?:x[\da-fA-F]|X[\da-fA-F]|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[^])/g) ?? [];
  return escapesOf.find((escape) => !/^\\(?:[0-7abtnvfr\\'"?]|[xXuU].)/.test(escape));
}
