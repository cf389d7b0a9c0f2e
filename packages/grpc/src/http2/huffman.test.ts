import assert from "node:assert/strict";
import test from "node:test";
import { decodeHuffman } from "./huffman.ts";

/** From RFC 7541, appendix C.4 and C.6. */
const vectors: Readonly<Record<string, string>> = {
  f1e3c2e5f23a6ba0ab90f4ff: "www.example.com",
  a8eb10649cbf: "no-cache",
  "25a849e95ba97d7f": "custom-key",
  "25a849e95bb8e8b4bf": "custom-value",
  d07abe941054d444a8200595040b8166e082a62d1bff: "Mon, 21 Oct 2013 20:13:21 GMT",
  "94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003ed4ee5b1063d5007":
    "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1",
};

for (const [hex, text] of Object.entries(vectors)) {
  test(`Huffman decodes the RFC's example "${text}"`, () => {
    const bytes = Buffer.from(hex, "hex");
    assert.equal(decodeHuffman(bytes, 0, bytes.length), text);
  });
}

const wrong: Readonly<Record<string, string>> = {
  "padding of a whole byte": "1fff",
  "padding with a zero": "1e",
  "the end of a string inside it": "ffffffff",
};

for (const [name, hex] of Object.entries(wrong)) {
  test(`Huffman refuses ${name}`, () => {
    const bytes = Buffer.from(hex, "hex");
    assert.throws(() => decodeHuffman(bytes, 0, bytes.length), { name: "Http2Fault", code: 9 });
  });
}

test("Huffman reports an unprintable character, and not a printable one with a long code", () => {
  for (const [hex, text, isPrevalidated] of [
    ["ffc7", "\0", false],
    ["fffffff3", "\n", false],
    ["fffe1f", "\\", true],
  ] as const) {
    const observer = { isPrevalidated: true };
    const bytes = Buffer.from(hex, "hex");
    assert.equal(decodeHuffman(bytes, 0, bytes.length, observer), text);
    assert.equal(observer.isPrevalidated, isPrevalidated);
  }
});

/** Codes from RFC 7541, appendix B, of 5 to 28 bits. */
const codes: Readonly<Record<string, string>> = {
  "0": "00000",
  a: "00011",
  "-": "010110",
  B: "1011101",
  X: "11111100",
  "!": "1111111000",
  "#": "111111111010",
  $: "1111111111001",
  "\\": "1111111111111110000",
  "\x7f": "1111111111111111111111111100",
};

test("Huffman decodes strings of every length up to 300, wherever their long codes are", () => {
  const symbols = Object.keys(codes);
  let seed = 1;
  const below = (limit: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % limit;
  for (let round = 0; round < 3000; round++) {
    const kinds = 1 + below(symbols.length);
    const pick = (): string => symbols[below(below(20) === 0 ? kinds : Math.min(kinds, 5))] as string;
    const characters = Array.from({ length: round % 300 }, pick);
    const bits = characters.map((character) => codes[character]).join("");
    const encoded = (bits.match(/.{1,8}/g) ?? []).map((byte) => Number.parseInt(byte.padEnd(8, "1"), 2));
    // The bytes around the string must not be decoded.
    const bytes = Uint8Array.of(0, 0, 0, ...encoded, ...new Uint8Array(round % 2));
    const observer = { isPrevalidated: true };
    assert.equal(decodeHuffman(bytes, 3, 3 + encoded.length, observer), characters.join(""));
    assert.equal(observer.isPrevalidated, !characters.includes("\x7f"));
  }
});

for (const [name, hex] of Object.entries(wrong)) {
  test(`Huffman refuses ${name} after a long string`, () => {
    const bytes = Buffer.from("00".repeat(25) + hex, "hex");
    assert.throws(() => decodeHuffman(bytes, 0, bytes.length), { name: "Http2Fault", code: 9 });
  });
}
