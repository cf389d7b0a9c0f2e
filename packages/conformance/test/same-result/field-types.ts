import * as p from "pipit";
import { z } from "zod";
import type { Untyped } from "../support/random-schemas.ts";
import { absent, type ValueName } from "./values.ts";

/** The library in which a contract's schemas are written. */
export type SchemaKind = "zod" | "struct";

/** One type of field, in both kinds of schema. */
export interface FieldType {
  readonly zod: z.ZodType;
  /** Undefined if a `struct` has no such type that can be exported. */
  readonly struct: Untyped;
  /** If `struct` is undefined: the codec from which the type's declaration in the `.thrift` file is exported. */
  readonly inThriftFile?: Untyped;
  /** Whether the type is that of the whole message, and not of its field `v`. */
  readonly isWholeMessage?: true;
  /** Whether a `.thrift` file cannot declare the type. */
  readonly lacksThrift?: boolean;
  /** The values that a program is likely to give for this type, valid or not. The first is valid. */
  readonly likely: readonly [ValueName, ...ValueName[]];
}

const types = {
  text: { zod: z.string(), struct: p.string, likely: ["word", "absent", "null", "loneSurrogate", "decimal"] },
  flag: { zod: z.boolean(), struct: p.bool, likely: ["true", "absent"] },
  real: { zod: z.number(), struct: p.f64, likely: ["fraction", "minusZero", "nan"] },
  whole: { zod: z.int(), struct: p.int, likely: ["maxSafe", "smallBigint"] },
  small: { zod: z.int32(), struct: p.i32, likely: ["int32", "over32"] },
  big: { zod: z.int64(), struct: p.i64, likely: ["bigint", "smallBigint", "one"] },
  time: { zod: z.date(), struct: p.date, likely: ["date", "farDate"] },
  blob: { zod: z.instanceof(Uint8Array), struct: p.bytes, likely: ["bytes"] },
  choice: { zod: z.enum(["open", "paid"]), struct: p.enumeration(["open", "paid"]), likely: ["paid", "absent"] },
  upperCase: { zod: z.enum(["DRAFT", "SENT"]), struct: p.enumeration(["DRAFT", "SENT"]), likely: ["upperCase"] },
  list: { zod: z.array(z.string()), struct: p.array(p.string), likely: ["list", "listWithNull"] },
  table: {
    zod: z.record(z.string(), z.string()),
    struct: p.record(p.string),
    likely: ["record", "recordWithUndefined", "map"],
  },
  optional: { zod: z.string().optional(), struct: p.optional(p.string), likely: ["empty", "undefined", "null"] },
  nullable: { zod: z.string().nullable(), struct: p.nullable(p.string), likely: ["null", "absent", "undefined"] },
  nullish: {
    zod: z.string().nullish(),
    struct: undefined,
    inThriftFile: p.optional(p.string),
    likely: ["word", "absent", "undefined", "null"],
  },
  preset: {
    zod: z.int32().default(20),
    struct: p.optional(p.i32, { default: 20 }),
    likely: ["zero", "absent", "undefined"],
  },
  optionalList: {
    zod: z.array(z.string()).optional(),
    struct: p.optional(p.array(p.string)),
    likely: ["list", "emptyList"],
  },
  anything: {
    zod: z.unknown(),
    struct: p.any,
    lacksThrift: true,
    likely: ["record", "recordWithUndefined", "date", "masked"],
  },
  user: {
    zod: z.object({ name: z.string(), note: z.string().optional() }),
    struct: p.struct({ name: p.string, note: p.optional(p.string), coupon_code: p.optional(p.string) }),
    likely: ["row", "rowWithUndefined", "rowInSnakeCase", "entity", "masked", "maskedLiteral", "getter", "renaming"],
  },
  nothing: {
    zod: z.void(),
    struct: undefined,
    inThriftFile: p.struct({}),
    isWholeMessage: true,
    likely: ["undefined", "null", "emptyObject"],
  },
} satisfies Record<string, FieldType>;

/** The name of a field type. */
export type TypeName = keyof typeof types;

/** Each type is the field `v`, or the whole, of a request, a reply, a stream item, an error's data and a stored reply. */
export const fieldTypes: Readonly<Record<TypeName, FieldType>> = types;

/** The keys of {@link fieldTypes}. */
export const typeNames: readonly TypeName[] = Object.keys(types) as TypeName[];

/** Returns the message that carries a value as a type. */
export function messageOf(type: TypeName, value: unknown): unknown {
  if (fieldTypes[type].isWholeMessage) return value === absent ? undefined : value;
  return value === absent ? {} : { v: value };
}
