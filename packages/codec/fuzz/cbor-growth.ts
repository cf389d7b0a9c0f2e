// CBOR that grows in width or in depth, with every kind of container, tag and key: decoding it, finding the path of an error, and
// choosing its form for a validator take work in proportion to its length.
import assert from "node:assert/strict";
import { checkGrowth, type Family } from "../../../tooling/growth.ts";
import type { StandardSchemaV1 } from "../src/engine/types.ts";
import { any, isCodecError } from "../src/index.ts";
import { exactAny } from "../src/kinds/any.ts";
import { runSchema } from "../src/validators/run-schema.ts";
import { asInCall, times, warmedUp } from "./support/growth.ts";
import { below, pick, type Random, seededRandom } from "./support/random.ts";

const Major = { uint: 0, bytes: 2, text: 3, array: 4, map: 5, tag: 6 } as const;
const end = Uint8Array.of(0xff);

function header(major: number, argument: number): Uint8Array {
  if (argument < 24) return Uint8Array.of((major << 5) | argument);
  return Uint8Array.of((major << 5) | 26, argument >>> 24, argument >>> 16, argument >>> 8, argument);
}

const join = (...parts: Uint8Array[]): Uint8Array => Buffer.concat(parts);
const uint = (value: number): Uint8Array => header(Major.uint, value);
const text = (value: string): Uint8Array => any.encode(value, { copy: true });
const bytes = (content: Uint8Array): Uint8Array => join(header(Major.bytes, content.length), content);
const tagged = (tag: number, item: Uint8Array): Uint8Array => join(header(Major.tag, tag), item);
const indefinite = (major: number, items: Uint8Array[]): Uint8Array =>
  Buffer.concat([Uint8Array.of((major << 5) | 31), ...items, end]);
const array = (items: Uint8Array[]): Uint8Array => Buffer.concat([header(Major.array, items.length), ...items]);
const map = (entries: Uint8Array[]): Uint8Array => Buffer.concat([header(Major.map, entries.length), ...entries]);
const object = (keys: string[]): Uint8Array => map(keys.map((key) => join(text(key), uint(0))));

/** Each makes a different item for each index, so that the items can be the keys of a map. */
const leaves: Readonly<Record<string, (index: number) => Uint8Array>> = {
  integers: uint,
  floats: (i) => any.encode(i + 0.1, { copy: true }),
  texts: (i) => text(`key${i}`),
  "non-ASCII texts": (i) => text(`ключ${i}`),
  "numeric texts": (i) => text(String(i * 7)),
  "chunked texts": (i) => indefinite(Major.text, [text(""), text("a"), text(String(i))]),
  "chunked bytes": (i) => indefinite(Major.bytes, [bytes(new Uint8Array(0)), bytes(uint(i))]),
  bignums: (i) => any.encode((1n << 80n) + BigInt(i), { copy: true }),
  "colliding bignums": (i) => any.encode(BigInt(i + 1) << 64n, { copy: true }),
  "dates as numbers": (i) => tagged(1, uint(i)),
  "dates as text": (i) => tagged(0, text(new Date(i * 1000).toISOString())),
  "typed arrays": (i) => tagged(66, bytes(new Uint8Array(Uint32Array.of(i, i).buffer))),
  "objects of one shape": (i) => map([join(text("id"), uint(i)), join(text("tags"), object(["a", "b"]))]),
  "objects of new shapes": (i) => object([`a${i}`, `b${i}`]),
  "objects that differ in their last key": (i) => object([...times(8, (k) => `key${k}`), `last${i}`]),
  "objects of shapes that are just worth compiling": (i) =>
    map([join(text(`a${Math.floor(i / 30)}`), uint(i)), join(text("b"), uint(0))]),
};

const containers: Readonly<Record<string, (items: Uint8Array[]) => Uint8Array>> = {
  array,
  "indefinite array": (items) => indefinite(Major.array, items),
  set: (items) => tagged(258, array(items)),
  values: (items) => map(items.map((item, i) => join(text(`k${i}`), item))),
  keys: (items) => map(items.map((item) => join(item, uint(0)))),
  "keys of an indefinite Map": (items) =>
    tagged(
      259,
      indefinite(
        Major.map,
        items.map((item) => join(item, uint(0))),
      ),
    ),
  "unknown tag": (items) => tagged(1000, array(items)),
  "self-described": (items) => tagged(55799, array(items)),
};

/** Rejects the whole value, so that every part of it is examined for another form. */
const rejectAll: StandardSchemaV1 = {
  "~standard": { version: 1, vendor: "fuzz", validate: () => ({ issues: [{ message: "invalid" }] }) },
};
const smallBignum = tagged(2, bytes(Uint8Array.of(1)));
const reservedByte = Uint8Array.of(0x1c);

/** Each wraps an item in a message, and returns the function that receives it. */
const receivers: Readonly<Record<string, (item: Uint8Array) => () => unknown>> = {
  decoded: (item) => () => any.decode(item),
  validated(item) {
    const message = array([item, smallBignum]);
    return () => runSchema(rejectAll, exactAny.decode(message));
  },
  "malformed at its end"(item) {
    const message = array([item, reservedByte]);
    return () => assert.throws(() => any.decode(message), isCodecError);
  },
};

/** Messages of one random shape. */
export function family(seed: number): Family {
  const random = seededRandom(seed);
  const [leafName, leaf] = pick(random, Object.entries(leaves));
  const [innerName, inner] = pick(random, Object.entries(containers));
  const outers = times(1 + below(random, 2), () => pick(random, Object.entries(containers)));
  const [receiverName, receiver] = pick(random, Object.entries(receivers));
  const isDeep = below(random, 3) === 0;
  const outerNames = outers.map(([name]) => name).join(" and ");
  return warmedUp({
    name: `${leafName} in ${innerName}, ${isDeep ? "deep " : ""}in ${outerNames}, ${receiverName}`,
    size: 1,
    isRefusal: isCodecError,
    build(size) {
      // Nesting is limited, so it multiplies the work noticeably only for a long content.
      const content = isDeep ? [...times(20, leaf), bytes(new Uint8Array(100_000 * size))] : times(1000 * size, leaf);
      let item = inner(content);
      for (let level = 0; level < (isDeep ? 3 * size : outers.length); level++) {
        item = outers[level % outers.length]![1]([item, array([])]);
      }
      const receive = receiver(item);
      return { bytes: item.length, decode: () => asInCall(receive) };
    },
  });
}

/** Checks one family. */
export async function round(random: Random): Promise<void> {
  await checkGrowth(import.meta.url, random.u32());
}
