// The decoders of a web page, compared with Node's `Buffer`. test/integration/browser/text.long.test.ts runs them in Chromium.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Fault } from "./fault.ts";
import { decodeAscii, decodeLatin1, decodeUtf8, decodeUtf16 } from "./text-decoders.ts";

const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const utf16Of = (text: string): string => {
  const bytes = Buffer.from(`[${text}]`, "utf16le");
  return decodeUtf16(bytes, new DataView(bytes.buffer, bytes.byteOffset), 2, bytes.length - 2);
};

test("each byte is its Latin-1 character, also where Windows-1252 differs", () => {
  assert.equal(decodeLatin1(allBytes, 1, 256), allBytes.toString("latin1", 1));
});

test("ASCII keeps its position between binary data", () => {
  const bytes = Buffer.concat([allBytes, allBytes]);
  assert.equal(decodeAscii(bytes, 128, 384).slice(128), allBytes.toString("ascii", 0, 128));
});

test("UTF-8 and UTF-16 keep a byte order mark, and invalid text is rejected", () => {
  const text = "\ufeff水\ufffd🐦";
  const bytes = Buffer.from(text);
  assert.equal(decodeUtf8(bytes, 0, bytes.length), text);
  assert.equal(decodeUtf8(bytes, 0, bytes.length - 1), undefined);
  for (const invalid of ["水\ud800", "\udc00水"]) assert.throws(() => utf16Of(invalid), Fault);
  assert.equal(utf16Of(text), text);
});
