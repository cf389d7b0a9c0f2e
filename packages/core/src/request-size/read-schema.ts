/*
 * Reads the structure of a validator, as far as it decides how much a request can make the validator allocate. Zod and
 * Valibot expose their parts, and other libraries describe themselves in Standard JSON Schema. A part that is not
 * understood has no fields and no members, so its values count once each.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import { type ArkTypeContext, definitionName, inputJsonSchema, libraryOptions } from "../validators/library-options.ts";
import type { Shape } from "../validators/validator-shape.ts";
import { isSyncZod, type MaybeZodSchema, type Zod3Definition, type ZodInternals } from "@pipit/codec/internal";

/** One part of a schema. Its children are the library's own objects, which {@link SchemaReader.read} takes. */
export interface Part {
  /** The schemas that get the same value: the content of a wrapper, the steps of a pipe, or the members of a union. */
  readonly inner?: readonly unknown[] | undefined;
  /** Whether each of {@link inner} reports issues of its own, as in a union or an intersection. */
  readonly hasBranches?: boolean;
  /** The field that selects the member of a union. */
  readonly discriminator?: string | undefined;
  /** The fields of an object, or the fixed items of a tuple. */
  readonly fields?: object | undefined;
  /** The items of a list or set, the values of a record or map, or the undeclared fields of an object. */
  readonly item?: unknown;
  /** The keys of a record or map. */
  readonly key?: unknown;
  /** All values that a literal or an enum allows. */
  readonly literals?: Iterable<unknown> | undefined;
  /** The length of the allowed values, if the message of each issue has a copy of them. */
  readonly quotedLength?: number;
  /** Whether {@link inner} comes from a function that may make new schemas, which the library does not keep. */
  readonly isLazy?: boolean;
  /** Whether the part stands for any schema, since its content cannot be read. */
  readonly isUnread?: boolean;
  readonly isOptional?: boolean;
  /** Whether an omitted value gets a default or a fallback. */
  readonly hasDefault?: boolean;
  /** Whether {@link inner} may get an object in place of the value, as after `z.preprocess()`. */
  readonly replacesValue?: boolean;
  /** Whether a function of the user gets the value first, and may decode a typed array or pass it on. */
  readonly preprocesses?: boolean;
  /** Whether the part calls a function of the user that may return a promise. */
  readonly mayWait?: boolean;
  /** The refinements, transforms and asynchronous steps that start at once. */
  readonly refinements?: number;
  /** The built-in checks that can fail together. */
  readonly checks?: number;
  /** Whether an object holds a promise also for each optional field that is omitted. */
  readonly awaitsEveryField?: boolean;
  /** Whether the part starts all its items at once, and holds a promise for each, also if they are synchronous. */
  readonly awaitsEveryItem?: boolean;
  /** Whether the part lists the keys of any object, which for a typed array are all its indexes. */
  readonly listsKeys?: boolean;
  /** Whether each issue inside the part may have a copy of the text of its path, as in ArkType. */
  readonly quotesKeys?: boolean;
  /** Whether the part may accept a typed array as it is. */
  readonly acceptsInstances?: boolean;
}

/**
 * What a validator does with the values at a position: it `stops` at the first issues, `collects` every issue, or also
 * holds a promise for each value while it `waits`.
 */
export type Mode = "stops" | "collects" | "waits";

/** The parts of one validator. */
export interface SchemaReader {
  readonly root: unknown;
  /** The mode of a list in which no part is seen to wait. */
  readonly mode: Mode;
  /** @throws what a getter or a lazy schema of the user throws */
  read(schema: unknown): Part;
}

/** Returns the reader for a validator's library. */
export function readerOfSchema(schema: StandardSchemaV1): SchemaReader {
  const { _zod, _def } = schema as MaybeZodSchema;
  if (_zod !== undefined)
    return { root: schema, mode: "stops", read: (part) => readZod4((part as Required<MaybeZodSchema>)._zod) };
  if (_def?.typeName !== undefined) {
    const isAsync = !isSyncZod(schema);
    const read = (part: unknown): Part => readZod3((part as Required<MaybeZodSchema>)._def, isAsync);
    return { root: schema, mode: "collects", read };
  }
  if (schema["~standard"].vendor === "valibot")
    return { root: schema, mode: "stops", read: (part) => readValibot(part as Valibot) };
  const root = jsonSchemaOf(schema);
  // JSON Schema does not say which parts wait.
  return { root, mode: "waits", read: (part) => readJsonSchema(part as JsonPart, root) };
}

function readZod4({ def, innerType, values, bag }: ZodInternals): Part {
  const { type, checks = [] } = def;
  const refinements = checks.filter((check) => check._zod.def.check === "custom").length;
  const keyType = def["keyType"] as MaybeZodSchema | undefined;
  // A record whose keys are an enum requires them all, unless it is partial.
  const keys = type === "record" && def["partial"] !== true ? keyType?._zod?.values : undefined;
  const catchall = def.catchall?._zod.def.type === "never" ? undefined : def.catchall;
  const callsFunction = (type === "custom" && bag?.Class === undefined) || def["transform"] !== undefined;
  return {
    inner: def.options ?? [innerType ?? def.innerType, def.in, def["out"], def["left"], def["right"]],
    hasBranches: type === "union" || type === "intersection",
    discriminator: def["unionFallback"] === true ? undefined : def.discriminator,
    fields: def.shape ?? def.items ?? (keys && Object.fromEntries(Array.from(keys, (key) => [key, def.valueType]))),
    item: def.element ?? def.valueType ?? def.rest ?? catchall,
    key: keyType,
    literals: values,
    isOptional: type === "optional",
    hasDefault: type === "default" || type === "prefault" || type === "catch",
    replacesValue: type === "prefault" || type === "pipe",
    preprocesses: def.in?._zod.def.type === "transform",
    mayWait: refinements > 0 || callsFunction,
    refinements: refinements + (callsFunction ? 1 : 0),
    checks: checks.length - refinements,
    listsKeys: def.catchall !== undefined,
    acceptsInstances: type === "custom",
  };
}

function readZod3(def: Zod3Definition, isAsync: boolean): Part {
  const { typeName, innerType, schema, type, left, right, checks } = def;
  const catchall =
    (def["catchall"] as MaybeZodSchema | undefined)?._def?.typeName === "ZodNever" ? undefined : def["catchall"];
  const branded = typeName === "ZodBranded" ? type : undefined;
  const values = def["values"] ? Object.values(def["values"]) : undefined;
  const tags = (def["optionsMap"] as ReadonlyMap<unknown, unknown> | undefined)?.keys();
  return {
    inner: (def["options"] as unknown[]) ?? [
      innerType ?? schema ?? branded ?? def.getter?.(),
      def["in"],
      def["out"],
      left,
      right,
    ],
    hasBranches: def["options"] !== undefined || left !== undefined,
    discriminator: def["discriminator"] as string | undefined,
    fields: (def.shape?.() ?? def["items"]) as object | undefined,
    item: typeName === "ZodArray" ? type : (def["valueType"] ?? def["rest"] ?? catchall),
    key: def["keyType"],
    literals: typeName === "ZodLiteral" ? [def["value"]] : values,
    quotedLength: Array.from(values ?? tags ?? [], (value) => `'${String(value)}'`).join(" | ").length,
    isLazy: typeName === "ZodLazy",
    isOptional: typeName === "ZodOptional",
    hasDefault: typeName === "ZodDefault" || typeName === "ZodCatch",
    replacesValue: typeName === "ZodDefault" || typeName === "ZodPipeline" || typeName === "ZodEffects",
    preprocesses: (def["effect"] as { readonly type: string } | undefined)?.type === "preprocess",
    mayWait: typeName === "ZodEffects",
    refinements: typeName === "ZodEffects" ? refinementsOfZod3(def) : 0,
    checks: (checks as unknown[] | undefined)?.length ?? 0,
    awaitsEveryField: isAsync,
    listsKeys: typeName === "ZodRecord" || catchall !== undefined || (def["unknownKeys"] ?? "strip") !== "strip",
    acceptsInstances: typeName === "ZodAny",
  };
}

/** Zod 3 wraps a schema once for each refinement or transform. */
function refinementsOfZod3(def: Zod3Definition | undefined): number {
  return def?.typeName === "ZodEffects" ? 1 + refinementsOfZod3(def.schema?._def) : 0;
}

/** The members of Valibot's schemas and actions: https://valibot.dev/api/ */
interface Valibot {
  readonly kind: string;
  readonly type: string;
  readonly async: boolean;
  /** The schema itself, and the steps after it. */
  readonly pipe?: readonly Valibot[];
  readonly getter?: () => unknown;
  readonly [option: string]: unknown;
}

function readValibot(schema: Valibot): Part {
  const { type, pipe, getter, wrapped, options, key } = schema;
  const hasDefault = schema["default"] !== undefined || schema["fallback"] !== undefined;
  if (pipe !== undefined) {
    const inner = pipe.filter(({ kind }) => kind === "schema");
    return {
      inner,
      hasDefault,
      replacesValue: inner.length > 1,
      mayWait: schema.async,
      refinements: schema.async ? 1 : 0,
    };
  }
  const hasBranches = type === "union" || type === "variant" || type === "intersect";
  const literals = type === "literal" ? [schema["literal"]] : hasBranches ? undefined : (options as unknown[]);
  const content = getter && contentOfLazy(getter);
  const item = schema["item"] ?? schema["value"] ?? schema["rest"];
  return {
    inner: hasBranches ? (options as unknown[]) : [wrapped ?? content],
    hasBranches,
    discriminator: type === "variant" ? (key as string) : undefined,
    fields: (schema["entries"] ?? schema["items"]) as object | undefined,
    item,
    key: type === "variant" ? undefined : key,
    literals,
    isLazy: getter !== undefined,
    isUnread: getter !== undefined && content === undefined,
    isOptional: type === "optional" || type === "exact_optional" || type === "nullish",
    hasDefault,
    replacesValue: schema["default"] !== undefined,
    mayWait: schema.async,
    refinements: type === "custom" && schema.async ? 1 : 0,
    awaitsEveryField: schema.async,
    awaitsEveryItem: schema.async && item !== undefined,
    listsKeys: ["record", "loose_object", "strict_object", "object_with_rest"].includes(type),
    acceptsInstances: type === "instance" || type === "custom",
  };
}

/** A function that takes the value, or that waits, has no single result. */
function contentOfLazy(getter: () => unknown): unknown {
  const content = getter.length === 0 ? getter() : undefined;
  if (!(content instanceof Promise)) return content;
  content.catch(() => undefined);
  return undefined;
}

/** A JSON Schema, or a field that its object does not require. */
type JsonPart = Shape & { readonly default?: unknown; readonly "~optional"?: Shape };

/** Describes a type that JSON Schema lacks. Only the format of bytes matters here, which every typed array gets. */
function fallback({ base, proto }: ArkTypeContext): object {
  return /^Buffer$|\d(?:Clamped)?Array$/.test(proto?.name ?? "") ? { ...base, format: "byte" } : base;
}

function jsonSchemaOf(schema: StandardSchemaV1): Shape {
  try {
    // Without references, ArkType's description of models that embed each other grows exponentially.
    return inputJsonSchema(schema, { ...libraryOptions, fallback, useRefs: true }) ?? {};
  } catch {
    // The validator has a part that JSON Schema cannot describe.
    return {};
  }
}

function readJsonSchema(part: JsonPart, root: Shape): Part {
  const { $ref, properties, required = [], oneOf, anyOf = oneOf, additionalProperties, patternProperties = {} } = part;
  if (part["~optional"] !== undefined) return { inner: [part["~optional"]], isOptional: true };
  const resolve = (shape: Shape | undefined): Shape | undefined =>
    shape?.$ref === undefined
      ? shape
      : shape.$ref === "#"
        ? root
        : root.$defs?.[decodeURIComponent(definitionName(shape.$ref))];
  const tags = Object.entries(resolve(anyOf?.[0])?.properties ?? {});
  const fields = Object.entries(properties ?? {});
  const rest = [additionalProperties, ...Object.values(patternProperties)].find((one) => typeof one === "object");
  return {
    inner: $ref === undefined ? (anyOf ?? part.allOf) : [resolve(part)],
    hasBranches: $ref === undefined,
    discriminator: tags.find(([, tag]) => literalsOf(resolve(tag) ?? {}) !== undefined)?.[0],
    fields:
      part.prefixItems ??
      Object.fromEntries(
        fields.map(([name, field]) => [name, required.includes(name) ? field : { "~optional": field }]),
      ),
    item: typeof part.items === "object" ? part.items : rest,
    literals: literalsOf(part),
    hasDefault: "default" in part,
    // An object that deletes its undeclared keys has the same description as one that ignores them.
    listsKeys: part.type === "object" || rest !== undefined || additionalProperties === false,
    quotesKeys: true,
    acceptsInstances: part["x-type"] === "uint8array" || part.format === "byte",
  };
}

function literalsOf(shape: Shape): readonly unknown[] | undefined {
  return "const" in shape ? [shape.const] : shape.enum;
}
