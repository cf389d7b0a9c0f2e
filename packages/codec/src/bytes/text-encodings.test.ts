import assert from "node:assert/strict";
import { test } from "node:test";
import { any, string, Writer } from "../index.ts";

for (const [name, codec] of Object.entries({ string, any })) {
  test(`${name} writes long mixed text into a buffer of little more than its size`, () => {
    const text = "plain words, größer, привет, 日本語 and 🐦. ".repeat(3000);
    const writer = new Writer(Buffer.byteLength(text) + 64);
    const { buffer } = writer;
    codec.encodeTo(writer, text);
    assert.ok(writer.buffer === buffer, "the buffer has grown");
    assert.ok(codec.decode(writer.take()) === text);
  });
}

test("long CBOR text is complete in a buffer without spare bytes, whatever its characters", () => {
  for (const piece of ["a", "é", "aя", "語", "🐦", "\ud800a", "\udc00", "\ud800"])
    for (const count of [511, 1023, 1024, 65_536, 65_537]) {
      const text = piece.repeat(count);
      const writer = new Writer(0);
      any.encodeTo(writer, text);
      assert.ok(any.decode(writer.take()) === text.toWellFormed(), `${count} times ${JSON.stringify(piece)}`);
    }
});
