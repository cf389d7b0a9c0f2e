/** When code is compiled for a codec. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { array, string, struct, u32 } from "../src/index.ts";
import { CompilingCodec } from "@pipit/formats/internal";
import { programs } from "../src/support/compile-counter.ts";
import { mayCompile } from "../src/support/may-compile.ts";
import { sourcesOf } from "./engines.ts";

const skip = (!mayCompile() || "Bun" in globalThis) && "no code is seen here";
const Order = () => struct({ id: u32, items: array(struct({ name: string })) });
const order = { id: 1, items: [{ name: "pen" }] };

test("the first messages of a type compile nothing, and those after them one program, with the same bytes", {
  skip,
}, () => {
  const codec = Order();
  const bytes = codec.encode(order);
  const exchange = () => {
    assert.deepEqual(codec.encode(order), bytes);
    assert.deepEqual(codec.decode(bytes), order);
  };
  const first = sourcesOf(() => {
    for (let i = 0; i < 8; i++) exchange();
  });
  assert.equal(first.length, 0);
  const later = sourcesOf(() => {
    for (let i = 0; i < 50; i++) exchange();
  });
  assert.equal(later.length, 1);
});

test("one long message is enough", { skip }, () => {
  const codec = Order();
  const items = Array.from({ length: 10_000 }, () => ({ name: "pen" }));
  assert.equal(sourcesOf(() => void codec.encode({ id: 1, items })).length, 1);
});

test("messages that were refused do not count", { skip }, () => {
  const codec = Order();
  const sources = sourcesOf(() => {
    for (let i = 0; i < 100; i++) assert.throws(() => codec.decode(Uint8Array.of(1, 2, 3)), { name: "CodecError" });
  });
  assert.equal(sources.length, 0);
});

/** Lets a test count the compiled programs from `count` on, as a process does outside the test runner. */
function countProgramsFrom(t: TestContext, count: number): void {
  const before = programs.count;
  programs.count = count;
  t.after(() => void (programs.count = before));
}

test("among many types, only the first, the busy and those with long messages are compiled", { skip }, (t) => {
  countProgramsFrom(t, 0);
  const programsFor = (messageCount: number, value = order): number => {
    const codec = Order();
    return sourcesOf(() => {
      for (let i = 0; i < messageCount; i++) codec.encode(value);
    }).length;
  };
  assert.equal(Array.from({ length: 40 }, () => programsFor(100)).join(""), "1".repeat(16) + "0".repeat(24));
  assert.equal(programsFor(5000), 1);
  assert.equal(programsFor(1, { id: 1, items: [{ name: "x".repeat(21_000) }] }), 1);
});

test("among many types, Protobuf's and Thrift's codecs wait too, in each direction", { skip }, (t) => {
  countProgramsFrom(t, 16);
  const compileEncoder = t.mock.fn(() => () => {});
  const compileDecoder = t.mock.fn(() => () => {});
  const codec = new CompilingCodec({
    write() {},
    input: () => ({ pos: 0 }),
    read() {},
    compileEncoder,
    compileDecoder,
  });
  const counts = () => [compileEncoder.mock.callCount(), compileDecoder.mock.callCount()];
  for (let i = 0; i < 100; i++) codec.decode(codec.encode({}));
  assert.deepEqual(counts(), [0, 0]);
  for (let i = 0; i < 5000; i++) codec.encode({});
  assert.deepEqual(counts(), [1, 0]);
  for (let i = 0; i < 2; i++) codec.decode(new Uint8Array(21_000));
  assert.deepEqual(counts(), [1, 1]);
});

test("among many types, wide rows do not wait, because interpreted ones take more memory", { skip }, (t) => {
  countProgramsFrom(t, 16);
  const wide = <T>(value: T) => Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`f${i}`, value]));
  const codec = array(struct(wide(u32)));
  const sources = sourcesOf(() => {
    for (let i = 0; i < 20; i++) codec.decode(codec.encode([wide(1)]));
  });
  assert.equal(sources.length, 1);
});

test("among many types, a type in use is compiled before it decodes a long message", { skip }, (t) => {
  countProgramsFrom(t, 16);
  const codec = Order();
  for (let i = 0; i < 20; i++) codec.encode(order);
  // A rejected message is not counted afterwards.
  const sources = sourcesOf(() => assert.throws(() => codec.decode(new Uint8Array(21_000)), { name: "CodecError" }));
  assert.equal(sources.length, 1);
});
