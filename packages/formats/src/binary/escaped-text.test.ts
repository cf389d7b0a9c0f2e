import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { bytesOfEscaped, readEscaped, readReplaced } from "./escaped-text.ts";

const byte = fc.constantFrom(0x41, 0x80, 0x90, 0xa0, 0xbb, 0xbf, 0xc0, 0xc3, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xff);
const texts = fc.array(byte, { maxLength: 60, size: "max" }).map((bytes) => Uint8Array.from(bytes));

test("invalid UTF-8 is replaced as by TextDecoder, and escapes restore it", async () => {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  await fc.assert(
    fc.property(texts, (bytes) => {
      assert.equal(readReplaced(bytes, 0, bytes.length), decoder.decode(bytes));
      assert.deepEqual(bytesOfEscaped(readEscaped(bytes, 0, bytes.length)), bytes);
    }),
    { seed: 1, numRuns: 1000 },
  );
});
