// A peer's schema whose types are shared, recursive, wide or of zero size, and a message under it, grow together: the fingerprint, the
// comparison with a local schema, and decoding take work in proportion to their length.
import assert from "node:assert/strict";
import {
  any,
  array,
  bool,
  type Codec,
  codecFromSchema,
  diff,
  enumeration,
  isCodecError,
  lazy,
  map,
  nullable,
  optional,
  record,
  set,
  string,
  struct,
  toJsonSchema,
  tuple,
  u8,
  union,
} from "@pipit/codec";
import { checkGrowth, type Family } from "../../../tooling/growth.ts";
import { asInCall, times, warmedUp } from "../../codec/fuzz/support/growth.ts";
import { below, pick, type Random, seededRandom } from "../../codec/fuzz/support/random.ts";
import { KnownSchema } from "../src/session/bindings/known-schema.ts";

type Type = Codec<unknown>;

/** A type with a value, and the number of parts in that value. */
interface Definition {
  readonly type: Type;
  readonly value: unknown;
  readonly parts: number;
}

const maxItemParts = 30;

function named<T>(prefix: string, items: readonly T[]): Record<string, T> {
  return Object.fromEntries(items.map((item, i) => [`${prefix}${i}`, item]));
}

function define(type: unknown, value: unknown, ...children: Definition[]): Definition {
  return { type: type as Type, value, parts: children.reduce((sum, { parts }) => sum + parts, 1) };
}

/** Each builds a type from two earlier ones. A `width` is a number of members, and `prefix` begins their names. */
const builders: readonly ((a: Definition, b: Definition, width: number, prefix: string) => Definition)[] = [
  (a, b) => define(tuple([a.type, b.type]), [a.value, b.value], a, b),
  (a, b, _, prefix) => define(struct(named(prefix, [a.type, b.type])), named(prefix, [a.value, b.value]), a, b),
  (a, b) => define(struct({ a: optional(a.type), b: nullable(tuple([b.type])) }), { a: a.value, b: null }, a),
  (a) => define(array(a.type), [a.value], a),
  (a) => define(set(a.type), new Set()),
  (a) => define(record(a.type), { key: a.value }, a),
  (a, b) => define(map(a.type, b.type), new Map([[a.value, b.value]]), a, b),
  (a, b, width, prefix) => {
    const cases = times(Math.min(width, 256), (i) => (i % 2 === 0 ? a.type : b.type));
    return define(union(named(prefix, cases)), { type: `${prefix}0`, value: a.value }, a);
  },
  (_a, _b, width, prefix) => define(enumeration(times(width, (i) => `${prefix}${i}`)), `${prefix}0`),
  (a, b) => {
    const self: Type = struct({ a: a.type, b: array(b.type), next: array(lazy(() => self)) }) as Type;
    return define(self, { a: a.value, b: [], next: [{ a: a.value, b: [], next: [] }] }, a, a);
  },
];

/** Definitions that refer to recent ones, so that the paths through them multiply, and to the `root` that contains them. */
function definitions(seed: number, size: number, root: Type): Definition[] {
  const random = seededRandom(seed);
  const chosen = times(1 + below(random, 3), () => pick(random, builders));
  const all = [define(u8, 1), define(string, "text"), define(any, [1]), define(array(root), []), define(bool, true)];
  const recent = (): Definition => pick(random, all.slice(-3));
  for (let i = 0; i < 2 + size; i++) {
    const isLarge = i === 1;
    const prefix = "n".repeat(i === 0 ? 20 * size : 1);
    all.push(pick(random, chosen)(recent(), recent(), isLarge ? 2 * size : 2, prefix));
  }
  return all;
}

const emptyTypes = { struct: struct({}), tuple: tuple([]), enumeration: enumeration(["only"]) };

/** Each returns fields that take no bytes, so a schema can have them without any change to its messages. */
const zeroSizeFields: Readonly<Record<string, (empty: Type, size: number) => Record<string, Type>>> = {
  no: () => ({}),
  many: (empty, size) =>
    named(
      "z",
      times(30 * size, () => empty),
    ),
  doubling(empty, size) {
    const levels = [empty];
    for (let i = 0; i < size; i++) levels.push(tuple([levels[i]!, levels[i]!]) as Type);
    return named("z", levels);
  },
  chained(empty, size) {
    const levels = [empty];
    for (let i = 0; i < size; i++) levels.push(union({ only: levels[i]! }) as Type);
    return named("z", levels);
  },
};

/** A version of the contract, and a value of it. Each definition first occurs in a field of its own, which keeps the schema shallow. */
function contract(seed: number, size: number, moreFields: object): { type: Type; value: unknown } {
  const all = definitions(
    seed,
    size,
    lazy(() => type),
  );
  const item = all.filter(({ parts }) => parts <= maxItemParts).at(-1)!;
  const catalog = all.map((definition) => optional(definition.type));
  const type: Type = struct({
    ...named("d", catalog),
    items: array(item.type),
    rows: array(struct({ id: u8, ...moreFields })),
  }) as Type;
  const items = times(Math.ceil(100 / item.parts) * size, () => item.value);
  return { type, value: { items, rows: times(200 * size, () => ({ id: 1 })) } };
}

/** Schemas and messages of one random shape. */
export function family(seed: number): Family {
  const random = seededRandom(seed);
  const [emptyName, empty] = pick(random, Object.entries(emptyTypes));
  const [fieldsName, fieldsOf] = pick(random, Object.entries(zeroSizeFields));
  const skipsAll = below(random, 2) === 0;
  const typeSeed = random.u32();
  return warmedUp({
    name: `${fieldsName} zero-size fields of ${emptyName}, for a reader that knows ${skipsAll ? "nothing" : "the rest"}`,
    size: 1,
    isRefusal: isCodecError,
    build(size) {
      const { type, value } = contract(typeSeed, size, {});
      const message = type.encode(value, { copy: true });
      const { schema } = contract(typeSeed, size, fieldsOf(empty, size)).type;
      const sent = any.encode(schema, { copy: true });
      const local = skipsAll ? struct({}) : contract(typeSeed, size, { added: optional(u8, { default: 0 }) }).type;
      return {
        bytes: sent.length + message.length,
        decode() {
          const known = new KnownSchema(1, sent);
          assert.equal(known.fingerprint.length, 16);
          diff(local, schema);
          toJsonSchema(codecFromSchema(schema));
          return asInCall(() => known.decoderFor(local).decode(message));
        },
      };
    },
  });
}

/** Checks one family. */
export async function round(random: Random): Promise<void> {
  await checkGrowth(import.meta.url, random.u32());
}
