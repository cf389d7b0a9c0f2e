// The generated encoder assumes Latin-1, and needs a second pass if that was wrong. A getter counts the passes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { interpreted } from "../src/engine/codec.ts";
import { array, string, struct } from "../src/index.ts";

/** Returns a function that encodes names with one codec, checks the bytes, and returns the number of passes. */
function passCounter(): (names: string[]) => number {
  const codec = struct({ names: array(string) });
  const reference = interpreted(codec);
  for (let i = 0; i < 1000; i++) codec.encode({ names: ["plain"] });
  return (names) => {
    let passes = 0;
    const bytes = codec.encode({
      get names() {
        passes++;
        return names;
      },
    });
    assert.deepEqual(bytes, reference.encode({ names }));
    return passes;
  };
}

test("an encoder checks for wide text while it is frequent, and stops when it is rare", () => {
  const passesFor = passCounter();
  const passes = [0, 0, 50, 50, 200, 0].map((narrowMessages) => {
    for (let i = 0; i < narrowMessages; i++) assert.equal(passesFor(["it's"]), 1);
    return passesFor(["it’s"]);
  });
  assert.deepEqual(passes, [2, 1, 1, 1, 2, 1]);
});

test("small narrow messages do not cost a large wide one a second pass", () => {
  for (const large of [Array.from({ length: 100 }, () => "it’s"), ["a".repeat(10_000), "it’s"]]) {
    const passesFor = passCounter();
    assert.equal(passesFor(large), 2);
    for (let i = 0; i < 1000; i++) passesFor(["it's"]);
    assert.equal(passesFor(large), 1);
  }
});
