import assert from "node:assert/strict";
import { test } from "node:test";
import type { Writer } from "@pipit/codec";
import { encodeWhole, rawMessages } from "./message-format.ts";

test("encodeWhole reuses its buffer, but no result has bytes of a nested, failed or later message", () => {
  const writers = new Set<Writer>();
  function encodeTo(writer: Writer, byte: number): void {
    writers.add(writer);
    rawMessages.encodeTo(writer, Uint8Array.of(byte));
    // As a getter may do.
    assert.deepEqual(encodeWhole(rawMessages, Uint8Array.of(9)), Uint8Array.of(9));
    if (byte === 2) throw new RangeError("Cannot read the field");
  }
  const first = encodeWhole({ encodeTo }, 1);
  assert.throws(() => encodeWhole({ encodeTo }, 2), RangeError);
  assert.deepEqual([first, encodeWhole({ encodeTo }, 3), writers.size], [Uint8Array.of(1), Uint8Array.of(3), 1]);
});
