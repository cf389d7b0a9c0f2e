import * as fc from "fast-check";
import * as p from "pipit";
import { nameKey } from "@pipit/formats/internal";

/** Names as people give them, also those that are words of Protobuf. */
const names = fc.constantFrom(
  ...(
    "id userName URL createdAt x1 message Option to optional string value values map reserved oneof enum in-stock " +
    "HTTPCode a b snake_case items key rpc group"
  ).split(" "),
);

const leaves = [
  ...([
    p.bool,
    p.string,
    p.bytes,
    p.uuid,
    p.f32,
    p.f64,
    p.u8,
    p.u16,
    p.u32,
    p.uint,
    p.u64,
    p.i8,
    p.i16,
    p.i32,
  ] as never[]),
  ...([p.int, p.i64, p.date, p.typedArray(Float64Array), p.typedArray(Uint8Array)] as never[]),
] as readonly p.Codec<unknown>[];

const choices = fc.uniqueArray(names, { minLength: 1, maxLength: 4, selector: nameKey });

/** An object of codecs, by names that differ in more than case and underscores. */
function members(of: fc.Arbitrary<unknown>, minLength: number): fc.Arbitrary<Record<string, p.Codec<unknown>>> {
  const pair = fc.tuple(names, of);
  return fc
    .uniqueArray(pair, { minLength, maxLength: 4, selector: ([name]) => nameKey(name) })
    .map((pairs) => Object.fromEntries(pairs) as Record<string, p.Codec<unknown>>);
}

/** Types made of these leaves, and the fields of structs. */
function typesOf(leaf: fc.Arbitrary<p.Codec<unknown>>) {
  return fc.letrec<{ type: p.Codec<unknown>; field: unknown }>((tie) => ({
    type: fc.oneof(
      { depthSize: "small", withCrossShrink: true },
      leaf,
      choices.map((values) => p.enumeration(values) as p.Codec<unknown>),
      tie("type").map((of) => p.array(of) as never),
      tie("type").map((of) => p.record(of) as never),
      tie("type").map((of) => p.array(p.nullable(of)) as never),
      fc.tuple(leaf, tie("type")).map(([key, of]) => p.map(key, of) as never),
      fc.tuple(tie("type"), tie("type")).map((of) => p.tuple(of) as never),
      members(tie("field"), 0).map((fields) => p.struct(fields) as never),
      members(tie("type"), 1).map((cases) => p.union(cases) as never),
    ),
    field: fc.oneof(
      tie("type"),
      tie("type").map((of) => p.optional(of)),
      tie("type").map((of) => p.nullable(of)),
    ),
  }));
}

const forProto = typesOf(fc.constantFrom(...leaves, p.any as never));
const forThrift = typesOf(fc.constantFrom(...leaves));

/** Any type that a contract can have and a `.proto` can express. */
export const anyType: fc.Arbitrary<p.Codec<unknown>> = forProto.type;

/** The fields of a struct, by name. */
export const anyFields: fc.Arbitrary<Record<string, p.Codec<unknown>>> = members(forProto.field, 0);

/** Any type that a contract can have and a `.thrift` can express. */
export const anyThriftType: fc.Arbitrary<p.Codec<unknown>> = forThrift.type;

/** The fields of a struct for a `.thrift`, by name. */
export const anyThriftFields: fc.Arbitrary<Record<string, p.Codec<unknown>>> = members(forThrift.field, 0);
