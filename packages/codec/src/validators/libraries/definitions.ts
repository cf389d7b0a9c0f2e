/*
 * Standard Schema cannot describe a schema. This file knows where the definitions of Zod 4, Zod 3 and Valibot, and the
 * Standard JSON Schema of other validators, keep their contents. Every page's bundle has it, so whatever a page does
 * not need is in part.ts.
 */
// Tested in packages/codec/test/parts.test.ts and test/peers/values.
import type { StandardSchemaV1 } from "../../engine/types.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/** An object of a validator's library, to be read by key. */
export type Members = Readonly<Record<string, unknown>>;

/** The members that have the same meaning in each library that has them. */
export interface Definition extends Members {
  readonly typeName?: string;
  readonly $ref?: string;
  readonly getter?: () => unknown;
  readonly pipe?: readonly Members[];
  readonly in?: object;
  readonly out?: object;
}

/** A schema of Valibot, and a JSON Schema, is its own definition. */
export function definitionOf(schema: object): Definition {
  return ((schema as MaybeZodSchema)._zod?.def ?? (schema as MaybeZodSchema)._def ?? schema) as Definition;
}

/**
 * Returns the outermost schema of a validator: the validator itself for Zod and Valibot, and else its JSON Schema.
 * Undefined if it has none. Runs none of its checks or transforms.
 *
 * @throws what a library throws for a schema that it cannot describe
 */
export function rootOf(validator: StandardSchemaV1): object | undefined {
  const { vendor, jsonSchema } = validator["~standard"] as { vendor: string; jsonSchema?: { input: Convert } };
  if (vendor === "zod" || "~run" in validator) return validator;
  // Without references, ArkType's description of models that embed each other grows exponentially.
  const libraryOptions = { fallback, useRefs: true, overrideSchema, errorMode: "ignore" };
  return jsonSchema?.input({ target: "draft-2020-12", libraryOptions });
}

type Convert = (options: object) => object;

/** Describes a type or default that JSON lacks, such as a `bigint`, for which ArkType would otherwise throw. */
function fallback({ code, base, value, unit, proto, domain }: Members): unknown {
  if (code === "defaultValue") return value;
  // Without a `type`, the part would count as accepting any value, and a class could have no constrained fields.
  const type = code === "unit" ? typeof unit : code === "date" ? code : proto ? "object" : domain;
  return { type, class: proto, ...(base as Members) };
}

/** Keeps the class of an `instance` in a Valibot schema that `toStandardJsonSchema` has wrapped. */
function overrideSchema({ valibotSchema, jsonSchema }: Record<"valibotSchema" | "jsonSchema", Members>): unknown {
  // The converter has called the user's function. If that is async, its unhandled rejection would end the process.
  if (jsonSchema["default"] instanceof Promise) jsonSchema["default"].catch(() => undefined);
  return valibotSchema["class"] && { class: valibotSchema["class"] };
}

/** The members of a definition that have other schemas of the same value, or its literals. */
const innerNames = [
  "innerType",
  "wrapped",
  "schema",
  "options",
  "anyOf",
  "oneOf",
  "left",
  "right",
  "enum",
  "literal",
  "const",
];
/** The members of a definition that have the schema of undeclared fields, or of a collection's items. */
const restNames = ["catchall", "rest", "additionalProperties", "element", "item", "valueType", "value"];

/**
 * The content of a wrapper or lazy schema, the members of a union or intersection, or the literals of Valibot and JSON
 * Schema. An absent member is `undefined`.
 *
 * @param root the result of {@link rootOf}, in which the references of a JSON Schema are resolved
 */
export function innerOf(def: Definition, root: unknown): unknown[] {
  const { $ref, getter, typeName, type } = def;
  if ($ref) return [$ref.split("/").slice(1).reduce(memberAt, root)];
  // Valibot's function may choose a schema by the input.
  if (getter) return [getter.length > 0 ? {} : getter()];
  return typeName === "ZodBranded" ? [type] : innerNames.flatMap((name) => def[name]);
}

/** Follows one segment of a JSON Pointer in a URI fragment (RFC 6901). */
function memberAt(owner: unknown, segment: string): unknown {
  return (owner as Members)[decodeURIComponent(segment).replaceAll("~1", "/").replaceAll("~0", "~")];
}

/** The schemas of a pipe, which get the value in turn. Undefined for other definitions. */
export function stagesOf(def: Definition): unknown[] | undefined {
  return def.pipe?.filter((stage) => stage["kind"] === "schema") ?? (def.in && [def.in, def.out]);
}

/** The schemas of an object's fields. May call the user's getters. */
export function fieldsOf(def: Definition): Members | undefined {
  return resultOf(def["shape"] ?? def["entries"] ?? def["properties"]) as Members | undefined;
}

/** The schemas of a tuple's fixed items. */
export function itemsOf({ items, prefixItems = items }: Definition): unknown[] | undefined {
  return Array.isArray(prefixItems) ? prefixItems : undefined;
}

/** The schema of a collection's items or values, a tuple's further items, or an object's undeclared fields. */
export function restOf(def: Definition): unknown {
  const { typeName, type, items } = def;
  return (
    restNames.map((name) => def[name]).find(Boolean) ??
    (typeName === "ZodArray" ? type : !Array.isArray(items) && items)
  );
}

/** The value of a member that may also be a function which returns it. */
export function resultOf(member: unknown): unknown {
  return typeof member === "function" ? member() : member;
}

/**
 * The values of a Zod definition's members and fields, with lists flattened. Among them are all its schemas and checks,
 * also for kinds that Pipit does not know. May call the getters of a shape.
 */
export function zodChildrenOf(def: Definition): unknown[] {
  const shape = Object(fieldsOf(def)) as Readonly<Record<PropertyKey, unknown>>;
  // Reading `defaultValue` would call the user's function.
  return Object.keys(def)
    .flatMap((key) => (key === "defaultValue" ? [] : def[key]))
    .concat(Reflect.ownKeys(shape).map((key) => shape[key]));
}

/** The class of a schema from `z.instanceof`. A copy of that schema, as `refine` makes, only refers to its original. */
export function zodClassOf(schema: unknown): unknown {
  const { _zod } = Object(schema) as MaybeZodSchema;
  return _zod && (_zod.bag?.Class ?? zodClassOf(_zod.parent));
}

/** Whether a schema is the `void` of Zod or Valibot. One with a fallback is not: it has its own result for any value. */
export function isVoidSchema(schema: object): boolean {
  const { typeName, type } = definitionOf(schema);
  return (type === "void" || typeName === "ZodVoid") && !("fallback" in schema);
}
