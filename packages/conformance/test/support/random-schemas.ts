import * as fc from "fast-check";
import * as v from "valibot";
import { z } from "zod";

// Schemas are made at run time, so the compiler does not know their types.
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;

const leaves = {
  string: fc.oneof(fc.string({ unit: "grapheme", maxLength: 4 }), fc.constantFrom("7", "2030-01-31T12:00:00.000Z")),
  // JSON has no -0.
  number: fc.oneof(fc.nat(9), fc.double({ noNaN: true, noDefaultInfinity: true })).map((value) => value + 0),
  boolean: fc.boolean(),
  null: fc.constant(null),
  undefined: fc.constant(undefined),
  bigint: fc.oneof(fc.bigInt(-9n, 9n), fc.bigInt(-(2n ** 54n), 2n ** 54n), fc.bigInt()),
  date: fc.date({ noInvalidDate: true, min: new Date(-1e14), max: new Date(1e14) }),
  bytes: fc.uint8Array({ maxLength: 5 }),
};

/** A schema, independent of a validator. */
export type Type =
  | { readonly kind: keyof typeof leaves }
  | { readonly kind: "array" | "record" | "set" | "nullable"; readonly of: Type }
  | { readonly kind: "map" | "tuple"; readonly first: Type; readonly of: Type }
  | { readonly kind: "object"; readonly fields: Readonly<Record<string, { of: Type; isOptional: boolean }>> };

/** Includes the names of the JSON tags, and the characters that paths escape. */
const key = fc.constantFrom("a", "b", "c", "$date", "$object", "$undefined", "a/b,.é");

const { type: randomType } = fc.letrec<{ type: Type }>((tie) => ({
  type: fc.oneof(
    { maxDepth: 3 },
    fc.record({ kind: fc.constantFrom(...(Object.keys(leaves) as (keyof typeof leaves)[])) }),
    fc.record({ kind: fc.constantFrom("array", "record", "set", "nullable"), of: tie("type") }),
    fc.record({
      kind: fc.constantFrom("map", "tuple"),
      first: fc.constantFrom({ kind: "bigint" }, { kind: "string" }),
      of: tie("type"),
    }),
    fc.record({
      kind: fc.constant("object"),
      fields: fc.dictionary(key, fc.record({ of: tie("type"), isOptional: fc.boolean() }), { maxKeys: 4 }),
    }),
  ),
}));

/** Random types, each with a value that is usually valid. Objects may have a field that their type lacks. */
export const typesWithValues: fc.Arbitrary<{ readonly type: Type; readonly value: unknown }> = randomType.chain(
  (type) => fc.record({ type: fc.constant(type), value: valueOf(type) }),
);

function valueOf(type: Type): fc.Arbitrary<unknown> {
  return fc.oneof({ weight: 30, arbitrary: validValueOf(type) }, { weight: 1, arbitrary: leaves.boolean });
}

function validValueOf(type: Type): fc.Arbitrary<unknown> {
  const list = <T>(item: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(item, { maxLength: 3 });
  switch (type.kind) {
    case "array":
      return list(valueOf(type.of));
    case "set":
      return list(valueOf(type.of)).map((items) => new Set(items));
    case "record":
      return list(fc.tuple(key, valueOf(type.of))).map(Object.fromEntries);
    case "nullable":
      return fc.option(valueOf(type.of));
    case "map":
      return list(fc.tuple(valueOf(type.first), valueOf(type.of))).map((entries) => new Map(entries));
    case "tuple":
      return fc.tuple(valueOf(type.first), valueOf(type.of));
    case "object": {
      const fields = Object.entries(type.fields);
      const requiredKeys = fields.filter(([, { isOptional }]) => !isOptional).map(([name]) => name);
      const values = Object.fromEntries(fields.map(([name, { of }]) => [name, valueOf(of)]));
      return fc.record(
        { ...values, extra: leaves.date },
        { requiredKeys: requiredKeys as never, noNullPrototype: true },
      );
    }
    default:
      return leaves[type.kind];
  }
}

/** Builds a type with Zod's functions, or with Valibot's, most of which have the same names. */
function build(library: Untyped, type: Type): Untyped {
  const of = (child: Type): Untyped => build(library, child);
  switch (type.kind) {
    case "bytes":
      return (library.instanceof ?? library.instance)(Uint8Array);
    case "record":
      return library.record(library.string(), of(type.of));
    case "map":
      return library.map(of(type.first), of(type.of));
    case "tuple":
      return library.tuple([of(type.first), of(type.of)]);
    case "object": {
      const fields = Object.entries(type.fields).map(([name, field]) => [
        name,
        field.isOptional ? library.optional(of(field.of)) : of(field.of),
      ]);
      return library.object(Object.fromEntries(fields));
    }
    default:
      return "of" in type ? library[type.kind](of(type.of)) : library[type.kind]();
  }
}

export const zodSchema = (type: Type): Untyped => build(z, type);
export const valibotSchema = (type: Type): Untyped => build(v, type);
