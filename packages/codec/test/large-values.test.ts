/** Long texts, lists and records take other paths than short ones. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { array, int, record, string, uint } from "../src/index.ts";
import { engines } from "./engines.ts";

for (const engine of engines) {
  describe(engine.name, () => {
    test("a lone surrogate anywhere in long text becomes U+FFFD in a value, and is refused in a key", () => {
      const text = "→ mostly ASCII ".repeat(40);
      for (const at of [0, 300, text.length]) {
        const withUnit = (unit: string): string => text.slice(0, at) + unit + text.slice(at);
        const [values, keys] = [engine.of(string), engine.of(record(uint))];
        for (const lone of ["\ud83d", "\ude00"]) {
          assert.deepEqual(values.encode(withUnit(lone)), values.encode(withUnit("\ufffd")));
          assert.throws(() => keys.encode({ [withUnit(lone)]: 1 }), { code: "text" });
        }
        for (const valid of ["\ufffd", "\uff01", "\ud83d\ude00"]) {
          assert.deepEqual(keys.decode(keys.encode({ [withUnit(valid)]: 1 })), { [withUnit(valid)]: 1 });
        }
      }
    });

    test("non-Latin-1 strings of very different lengths keep their contents", () => {
      const codec = engine.of(array(string));
      for (const lengths of [[100_000], [20, 100_000, 20], [2000, 20, 31_000, 20], [40_000, 20, 40_000]]) {
        const texts = lengths.map((length, i) => `→${i}`.padEnd(length, `abcdefg${i}`));
        assert.deepEqual(codec.decode(codec.encode(texts)), texts);
      }
    });

    test("a negative number of any width, anywhere in a list of uint, is refused when decoding", () => {
      const [signed, unsigned] = [engine.of(array(int)), engine.of(array(uint))];
      for (const bits of [0, 10, 20, 30, 35, 45, 52]) {
        for (const at of [0, 63, 64, 99]) {
          const list = Array.from({ length: 100 }, (_, i) => (i === at ? -(2 ** bits) : i));
          assert.throws(() => unsigned.decode(signed.encode(list)), { code: "range" });
        }
      }
    });

    for (const size of [127, 128, 1000]) {
      test(`a record of ${size} keys keeps each value with its key, or is refused if it loses a key`, () => {
        const codec = engine.of(record(uint));
        const names = ["__proto__", "7", "constructor", "2"];
        const value = Object.fromEntries(Array.from({ length: size }, (_, i) => [names[i] ?? `key ${i}`, i]));
        assert.deepEqual(Object.entries(codec.decode(codec.encode(value))), Object.entries(value));
        // The interpreter reads the object again after compiled code fails, so each read must delete another key.
        let next = 10;
        Object.defineProperty(value, "key 5", { get: () => Number(delete value[`key ${next++}`]) });
        assert.throws(() => codec.encode(value), { code: "type" });
      });
    }
  });
}
