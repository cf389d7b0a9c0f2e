/** Random message types in two versions. Their values come from generators that know nothing of JSON Schema. */
import * as fc from "fast-check";
import * as p from "pipit";
import * as z from "zod";

/** A type of either library, and a generator of its inputs. */
export interface Type {
  readonly text: string;
  readonly schema: never;
  readonly values: fc.Arbitrary<unknown>;
  readonly isOptional?: true;
}

export type Edit = readonly [old: Type, now: Type];
type Fields = Readonly<Record<string, Type>>;

export interface Library {
  /** Groups of similar types. */
  readonly leaves: readonly (readonly Type[])[];
  readonly wrappers: readonly ((of: Type) => Type)[];
  /** The first is the plain object. */
  readonly objects: readonly [(fields: Fields) => Type, ...((fields: Fields) => Type)[]];
  readonly optional: (of: Type) => Type;
}

const type = (text: string, schema: unknown, values: fc.Arbitrary<unknown>): Type => ({
  text,
  schema: schema as never,
  values,
});
const leaf = (make: () => unknown, ...values: unknown[]): Type =>
  type(String(make), make(), fc.constantFrom(...values));
const wrapper =
  (make: (of: never) => unknown, values: (of: Type["values"]) => Type["values"]) =>
  (of: Type): Type =>
    type(`(${String(make)})(${of.text})`, make(of.schema), values(of.values));
const orUndefined = (of: Type["values"]) => fc.oneof(of, fc.constant(undefined));
const orNull = (of: Type["values"]) => fc.oneof(of, fc.constant(null));
const list = (of: Type["values"]) => fc.array(of, { maxLength: 2 });
const table = (of: Type["values"]) => fc.dictionary(fc.constantFrom("a", "z"), of, { noNullPrototype: true });
const tagged = (tag: string, value: Type["values"]) => value.map((each) => ({ type: tag, value: each }));

const object =
  (make: (fields: never) => unknown) =>
  (fields: Fields): Type => {
    const pick = <K extends keyof Type>(key: K) =>
      Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field[key]]));
    const requiredKeys = Object.keys(fields).filter((name) => !fields[name]?.isOptional);
    const text = `(${String(make)})(${Object.entries(pick("text")).join("; ")})`;
    return type(
      text,
      make(pick("schema") as never),
      fc.record(pick("values"), { requiredKeys, noNullPrototype: true }),
    );
  };

export const codecs: Library = {
  leaves: [
    [
      leaf(() => p.u8, 0, 255),
      leaf(() => p.i32, -1, 2 ** 30),
      leaf(() => p.i64, -1n, 2n ** 60n),
      leaf(() => p.f64, 0.5, NaN),
    ],
    [
      leaf(() => p.string, "", "a"),
      leaf(() => p.int64String, "7"),
      leaf(() => p.date, new Date(0)),
      leaf(() => p.bytes, Uint8Array.of(1)),
    ],
    [
      leaf(() => p.enumeration(["a"]), "a"),
      leaf(() => p.enumeration(["a", "b"]), "a", "b"),
      leaf(() => p.enumeration(["a", "c"], { fallback: "c" }), "a", "c"),
    ],
    [
      leaf(() => p.i32, 0, 9),
      leaf(() => p.openEnumeration({ a: 0 }), "a", 9),
      leaf(() => p.openEnumeration({ a: 0, b: 1 }), "a", "b"),
    ],
  ],
  wrappers: [
    wrapper((of) => p.array(of), list),
    wrapper(
      (of) => p.array(p.nullable(of)),
      (of) => list(orNull(of)),
    ),
    wrapper((of) => p.record(of), table),
    wrapper(
      (of) => p.tuple([of]),
      (of) => fc.tuple(of),
    ),
    wrapper(
      (of) => p.map(p.u8, of),
      (of) => of.map((value) => new Map([[1, value]])),
    ),
    wrapper(
      (of) => p.union({ x: of }),
      (of) => tagged("x", of),
    ),
    wrapper(
      (of) => p.union({ x: of, y: of }),
      (of) => fc.oneof(tagged("x", of), tagged("y", of)),
    ),
  ],
  objects: [object((fields) => p.struct(fields)), object((fields) => p.message(fields))],
  optional: (of) => ({ ...wrapper((each) => p.optional(each), orUndefined)(of), isOptional: true }),
};

const member = (tag: string, value: z.ZodType) => z.object({ type: z.literal(tag), value });
const utc = "2030-01-31T12:00:00Z";

export const validators: Library = {
  leaves: [
    [
      leaf(() => z.number(), -1.5, 1e20),
      leaf(() => z.int(), -1, 11),
      leaf(() => z.int().min(0).max(10), 0, 1, 10),
      leaf(() => z.number().gt(0).lt(10), 0.5, 9.5),
      leaf(() => z.int().multipleOf(2), -2, 12),
      leaf(() => z.literal(10), 10),
    ],
    [
      leaf(() => z.string(), "", "long text"),
      leaf(() => z.string().min(1).max(3), "x", "xyz"),
      leaf(() => z.email(), "a@example.com"),
      leaf(() => z.enum(["a", "b"]), "a", "b"),
      leaf(() => z.literal("a"), "a"),
    ],
    [
      leaf(() => z.date(), new Date(0)),
      leaf(() => z.iso.datetime(), utc),
      leaf(() => z.iso.datetime({ offset: true }), "2030-01-31T12:00:00+01:00"),
    ],
    [
      leaf(() => z.bigint(), -1n, 2n ** 70n),
      leaf(() => z.int64(), -1n, 2n ** 60n),
      leaf(() => z.bigint().min(0n), 0n, 2n ** 70n),
    ],
    [leaf(() => z.boolean(), true, false), leaf(() => z.null(), null), leaf(() => z.unknown(), 1, "a", [])],
  ],
  wrappers: [
    wrapper((of) => z.array(of), list),
    wrapper(
      (of) => z.array(of).length(1),
      (of) => fc.tuple(of),
    ),
    wrapper(
      (of) => z.array(z.optional(of)),
      (of) => list(orUndefined(of)),
    ),
    wrapper(
      (of) => z.tuple([of]),
      (of) => fc.tuple(of),
    ),
    wrapper((of) => z.nullable(of), orNull),
    wrapper((of) => z.record(z.string(), of), table),
    wrapper(
      (of) => z.union([of, z.boolean()]),
      (of) => fc.oneof(of, fc.boolean()),
    ),
    wrapper(
      (of) => member("x", of),
      (of) => tagged("x", of),
    ),
    wrapper(
      (of) => z.discriminatedUnion("type", [member("x", of), member("y", of)]),
      (of) => fc.oneof(tagged("x", of), tagged("y", of)),
    ),
  ],
  objects: [
    object((fields) => z.object(fields)),
    object((fields) => z.looseObject(fields)),
    object((fields) => z.strictObject(fields)),
  ],
  optional: (of) => ({ ...wrapper((each) => z.optional(each), orUndefined)(of), isOptional: true }),
};

/** Two of the choices, which are usually the same. */
function mostlySame<T>(choices: readonly T[]): fc.Arbitrary<readonly [T, T]> {
  const choice = fc.constantFrom(...choices);
  return fc.oneof(
    choice.map((each) => [each, each] as const),
    fc.tuple(choice, choice),
  );
}

export function editsOf({ leaves, wrappers, objects, optional }: Library): fc.Arbitrary<Edit> {
  const presences = mostlySame<(of: Type) => Type[]>([(of) => [of], (of) => [optional(of)], () => []]);
  return fc.letrec<{ edit: Edit }>((tie) => ({
    edit: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(...leaves, leaves.flat()).chain(mostlySame),
      fc
        .tuple(mostlySame([(of: Type) => of, ...wrappers]), tie("edit"))
        .map(([wrap, of]): Edit => [wrap[0](of[0]), wrap[1](of[1])]),
      fc
        .tuple(mostlySame(objects), fc.dictionary(fc.constantFrom("a", "b"), fc.tuple(presences, tie("edit"))))
        .map(([make, fields]): Edit => {
          const version = (i: 0 | 1): Type =>
            make[i](
              Object.fromEntries(
                Object.entries(fields).flatMap(([name, [presence, of]]) =>
                  presence[i](of[i]).map((field) => [name, field]),
                ),
              ),
            );
          return [version(0), version(1)];
        }),
    ),
  })).edit;
}
