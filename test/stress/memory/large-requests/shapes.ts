/** The known shapes of a request that is costly to decode or validate. Each is a list of rows, of any length. */
import { seededRandom } from "@pipit/simulation";
import {
  any,
  array,
  bool,
  bytes,
  type Codec,
  f64,
  i32,
  i64,
  lazy,
  map,
  message,
  optional,
  record,
  set,
  string,
  struct,
} from "pipit";
import * as z from "zod";
import { collidingBigints, collidingDoubles, collidingIntegers } from "./colliding-numbers.ts";

/** A type of row in each language. A protocol cannot carry a row that its IDL does not describe. */
export interface RowType {
  readonly codec: unknown;
  /** The fields of the message `Row`. */
  readonly proto?: string | undefined;
  /** The fields of the struct `Row`. */
  readonly thrift?: string | undefined;
}

/**
 * How the server declares a row: with the codec, a saved module of it, another version of it, in a generated `message`,
 * with Zod, or not at all.
 */
export type Schema = "Pipit" | "precompiled" | "another version" | "generated" | "Zod" | "no schema";

export interface Shape extends RowType {
  readonly schemas: readonly Schema[];
  readonly zod?: z.ZodType;
  /** The client's type, if it differs from the server's. */
  readonly sent?: RowType;
  /** Returns the rows of a request whose size is proportional to `count`. */
  readonly rows: (count: number) => unknown[];
  /** Default: every protocol that can carry the rows. */
  readonly protocols?: RegExp;
  /** Whether the server refuses even a few such rows. */
  readonly isInvalid?: boolean;
  /** Whether the server must refuse the largest request. */
  readonly isTooCostly?: boolean;
}

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const namesOf = (count: number, prefix = "f"): string[] => times(count, (i) => `${prefix}${i}`);
const objectOf = <T>(names: readonly string[], value: T): Record<string, T> =>
  Object.fromEntries(names.map((name) => [name, value]));
const repeated = (row: unknown) => (count: number) => new Array<unknown>(count).fill(row);
const rowOf = (fields: Record<string, unknown>): unknown => struct(fields as never, { name: "test.Row" });

/** A row with the single field `v`. */
function single(codec: unknown, proto?: string, thrift?: string): RowType {
  return { codec: rowOf({ v: codec }), proto: proto && `${proto} v = 1;`, thrift: thrift && `1: ${thrift} v` };
}

/** A row of boolean fields: first the optional ones, and then the required ones. */
function flags(optionals: readonly string[], required: readonly string[] = [], create = rowOf): RowType {
  const names = [...optionals, ...required];
  const label = (i: number): string => (i < optionals.length ? "optional " : "");
  return {
    codec: create({ ...objectOf(optionals, optional(bool)), ...objectOf(required, bool) }),
    proto: names.map((name, i) => `${label(i)}bool ${name} = ${i + 1};`).join(" "),
    thrift: names.map((name, i) => `${i + 1}: ${label(i)}bool ${name}`).join(", "),
  };
}

/** Rows in which each of `names` is present by chance. */
function randomRows(names: readonly string[]): Shape["rows"] {
  const random = seededRandom(1);
  const rows: object[] = [];
  return (count) => {
    // 100,000 combinations exceed the server's limit, and more would fill this process.
    while (rows.length < Math.min(count, 100_000)) {
      // A hash table, so that this process does not pay for hidden classes.
      const row: Record<string, boolean> = Object.create(null);
      for (const name of names) if (random.u32() % 2 === 0) row[name] = true;
      rows.push(row);
    }
    return times(count, (i) => rows[i % rows.length]);
  };
}

/** Rows that have one of `rows` in each of their {@link parts}. */
function nestedRows(rows: Shape["rows"]): Shape["rows"] {
  return (count) => {
    const inner = rows(count * parts.length);
    return times(count, (i) => Object.fromEntries(parts.map((part, k) => [part, inner[i * parts.length + k]])));
  };
}

const mapOf = (keys: readonly unknown[]): Map<unknown, boolean> => new Map(keys.map((key) => [key, true]));
/** Building a colliding collection is as slow here as on the server, so large requests repeat one of this size. */
const maxColliding = 5000;
function collections(create: (size: number) => unknown): Pick<Shape, "rows" | "isTooCostly"> {
  let largest: unknown;
  const rows = (count: number): unknown[] =>
    count < maxColliding
      ? [{ v: create(count) }]
      : repeated({ v: (largest ??= create(maxColliding)) })(Math.floor(count / maxColliding));
  return { rows, isTooCostly: true };
}

/** V8 hashes only the length of a string with more than 16,383 characters. */
const longStrings = (count: number): string[] => times(count, (i) => String(i).padStart(16_400, "x"));

const [wide, sparse, few, required] = [namesOf(172), namesOf(60), namesOf(20), namesOf(100, "r")];
const parts = namesOf(12, "p");
/** A client with this type sends the shortest empty rows. */
const narrow = flags(["f0"]);
const messageOf = (fields: Record<string, unknown>): unknown => message(fields as never, { name: "test.Row" });
const Nested: Codec<unknown> = lazy(() => rowOf({ v: optional(Nested) }) as Codec<unknown>);
const zodNested: z.ZodType = z.object({ v: z.lazy(() => zodNested).optional() });
const everyCodec = ["Pipit", "precompiled", "another version"] as const;

export const shapes: Readonly<Record<string, Shape>> = {
  "a set of colliding integers": {
    ...single(set(i32), "repeated int32", "set<i32>"),
    schemas: ["Pipit"],
    ...collections((size) => new Set(collidingIntegers(size))),
  },
  "a set of colliding doubles": {
    ...single(set(f64), undefined, "set<double>"),
    zod: z.object({ v: z.set(z.number()) }),
    schemas: ["Zod", "no schema"],
    ...collections((size) => new Set(collidingDoubles(size))),
  },
  "a map of colliding 64-bit integers": {
    ...single(map(i64, bool), "map<int64, bool>", "map<i64, bool>"),
    schemas: ["Pipit", "precompiled"],
    ...collections((size) => mapOf(collidingBigints(size))),
  },
  "a map of bigints with equal lowest bits": {
    ...single(map(any, bool)),
    schemas: ["Pipit", "precompiled", "no schema"],
    ...collections((size) => mapOf(times(size, (i) => BigInt(i + 1) << 64n))),
    protocols: /native|HTTP JSON/,
  },
  "a set of long strings": {
    ...single(set(string), "repeated string", "set<string>"),
    schemas: ["Pipit"],
    rows: (count) => [{ v: new Set(longStrings(count)) }],
  },
  "a record with long keys": {
    ...single(record(bool), "map<string, bool>", "map<string, bool>"),
    zod: z.object({ v: z.record(z.string(), z.boolean()) }),
    schemas: ["Zod"],
    rows: (count) => [{ v: objectOf(longStrings(count), true) }],
  },
  "a list of numbers that fail a check": {
    ...single(array(i32), "repeated int32", "list<i32>"),
    zod: z.object({ v: z.array(z.number().min(1)) }),
    schemas: ["Zod"],
    rows: (count) => [{ v: new Array<number>(count).fill(0) }],
    isInvalid: true,
  },
  "rows that lack all their required fields": {
    ...flags(sparse),
    zod: z.object(objectOf(sparse, z.boolean())),
    schemas: ["Zod"],
    sent: narrow,
    rows: repeated({}),
    isInvalid: true,
  },
  "complete wide rows": {
    ...flags([], wide),
    zod: z.object(objectOf(wide, z.boolean())),
    schemas: ["Pipit", "precompiled", "another version", "Zod"],
    rows: repeated(objectOf(wide, true)),
  },
  "wide rows of zeros that take no bytes": {
    ...flags([], wide),
    zod: z.object(objectOf(wide, z.boolean())),
    sent: narrow,
    schemas: ["Pipit", "Zod"],
    rows: repeated({}),
    protocols: /gRPC/,
  },
  "wide rows that lack the same fields": {
    ...flags(sparse),
    schemas: everyCodec,
    rows: repeated(objectOf(sparse.slice(16), true)),
  },
  "wide rows that each have other fields": {
    ...flags(sparse),
    zod: z.object(objectOf(sparse, z.boolean().optional())),
    schemas: [...everyCodec, "Zod", "no schema"],
    rows: randomRows(sparse),
  },
  "nested rows that each have other fields": {
    codec: rowOf(Object.fromEntries(parts.map((part) => [part, struct(objectOf(few, optional(bool)) as never)]))),
    schemas: ["Pipit"],
    rows: nestedRows(randomRows(few)),
    protocols: /native/,
  },
  "rows with a few optional fields before many zeros": {
    ...flags(few, required),
    sent: flags(few),
    schemas: ["Pipit"],
    rows: randomRows(few),
    protocols: /gRPC/,
  },
  "empty rows of a wide struct": {
    ...flags(wide),
    sent: narrow,
    schemas: ["Pipit"],
    rows: repeated({}),
  },
  "empty rows that get many defaults": {
    ...flags(wide),
    codec: rowOf(objectOf(wide, optional(bool, { default: true }))),
    sent: narrow,
    schemas: ["Pipit"],
    rows: repeated({}),
  },
  // These three are costly only after decoding, so one protocol suffices.
  "empty rows whose many fields Zod looks for": {
    ...narrow,
    zod: z.object(objectOf(wide, z.boolean().optional())),
    schemas: ["Zod"],
    rows: repeated({}),
    protocols: /HTTP JSON/,
  },
  "empty rows that Zod fills with defaults": {
    ...narrow,
    zod: z.object(objectOf(sparse, z.boolean().default(true))),
    schemas: ["Zod"],
    rows: repeated({}),
    protocols: /HTTP JSON/,
    isTooCostly: true,
  },
  "rows that Zod copies with a numeric field name": {
    codec: rowOf({ 1000: optional(bool) }),
    zod: z.object({ 1000: z.boolean().optional() }),
    schemas: ["Zod"],
    rows: repeated({ 1000: true }),
    protocols: /native/,
    isTooCostly: true,
  },
  "wide rows with an unknown field": {
    ...flags([], wide, messageOf),
    sent: { codec: rowOf({ added: bool }), proto: "bool added = 200;" },
    schemas: ["Pipit"],
    rows: repeated({ added: true }),
    protocols: /gRPC/,
  },
  "rows with a numeric field name": {
    codec: rowOf({ 1000: optional(bool), other: optional(bool) }),
    schemas: [...everyCodec, "no schema"],
    rows: repeated({ 1000: true }),
  },
  "records that each have another key": {
    ...single(record(bool), "map<string, bool>", "map<string, bool>"),
    schemas: ["Pipit"],
    rows: (count) => times(count, (i) => ({ v: { __proto__: null, [i.toString(36)]: true } })),
  },
  "invalid UTF-8": {
    ...single(array(string), "repeated string", "list<string>"),
    sent: single(array(bytes), "repeated bytes", "list<binary>"),
    schemas: ["generated"],
    rows: (count) => [{ v: repeated(Uint8Array.of(0xff))(count) }],
    protocols: /gRPC|Thrift/,
  },
  // The native format allows one byte string or map for every four bytes.
  "short byte strings": {
    ...single(array(bytes), "repeated bytes", "list<binary>"),
    schemas: ["Pipit"],
    rows: (count) => [{ v: repeated(new Uint8Array(3))(count) }],
  },
  "small maps": {
    ...single(map(i32, i32), "map<int32, int32>", "map<i32, i32>"),
    schemas: ["Pipit"],
    rows: repeated({ v: new Map([[100, 0]]) }),
  },
  "empty objects": {
    codec: messageOf({ v: optional(bool) }),
    schemas: ["no schema"],
    rows: repeated({}),
  },
  "rows that are nested 90 deep": {
    codec: Nested,
    proto: "Row v = 1;",
    thrift: "1: optional Row v",
    zod: zodNested,
    schemas: ["Pipit", "Zod"],
    rows: repeated(times(90, () => 0).reduce<object>((v) => ({ v }), {})),
  },
};
