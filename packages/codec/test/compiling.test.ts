/** When code is compiled for a codec. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, string, struct, u32 } from "../src/index.ts";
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
