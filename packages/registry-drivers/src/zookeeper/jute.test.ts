import assert from "node:assert/strict";
import { test } from "node:test";
import { juteFrames, JuteReader, JuteWriter } from "./jute.ts";

test("what is written is read again, however the bytes are cut", () => {
  const message = new JuteWriter()
    .int(-2)
    .long(2n ** 62n)
    .bool(true)
    .text("grüße")
    .bytes(new Uint8Array([7]))
    .frame();
  const bytes = Buffer.concat([message, message]);
  for (let cut = 0; cut <= bytes.length; cut += 1) {
    const frames = juteFrames();
    const found = [...frames.push(bytes.subarray(0, cut)), ...frames.push(bytes.subarray(cut))];
    assert.equal(found.length, 2);
    for (const frame of found) {
      const reader = new JuteReader(frame);
      assert.deepEqual([reader.int(), reader.long()], [-2, 2n ** 62n]);
    }
  }
});

test("lists of texts and absent bytes are read", () => {
  const frame = new JuteWriter().int(2).text("a").text("").int(-1).frame().subarray(4);
  const reader = new JuteReader(frame);
  assert.deepEqual(reader.texts(), ["a", ""]);
  assert.equal(reader.bytes().length, 0);
});

test("a length that cannot be true is refused before memory is taken", () => {
  for (const length of [-1, 2 ** 30]) {
    const bytes = Buffer.alloc(8);
    bytes.writeInt32BE(length);
    assert.throws(() => juteFrames().push(bytes), /Invalid ZooKeeper message length/);
  }
  const short = new JuteWriter().int(100).int(1).frame().subarray(4);
  assert.throws(() => new JuteReader(short).bytes(), RangeError);
  assert.throws(() => new JuteReader(short).texts(), RangeError);
});
