// What reflection and the CLI know of a validator. Tested in:
// - packages/cli/test/validators/zod.test.ts
// - packages/cli/peers/validators/commands.test.ts
import type { JsonSchema, StandardSchemaV1 } from "@pipit/codec";
import { leafJsonSchemas, partOf, temporalTypeOf, zodDefinitionOf } from "@pipit/codec/internal";
import { ignoreRejections } from "../own-defaults.ts";
import {
  type ArkTypeContext,
  arkTypeName,
  inputJsonSchema,
  plainForms,
  type ValibotContext,
  type ZodContext,
} from "./library-options.ts";
import { inlinedLength, maxArkTypeChars, maxValibotParts, maxZodParts, partCounter } from "./shape-size.ts";

/**
 * The types and constraints of a validator's input, as a JSON Schema of draft 2020-12. It has no defaults, descriptions,
 * examples or metadata, which may be private.
 */
export interface Shape {
  /**
   * What the validator requires in place of the JSON that the other keywords describe: `date`, `bigint`, `set`, `map`,
   * `uint8array`, `file`, `undefined`, or a class such as `Temporal.Instant`. Or `preprocess`, if a function of the user
   * gets the JSON itself.
   */
  readonly "x-type"?: string;
  /** Set if the validator also takes values of other types, because it coerces them or has a fallback. */
  readonly "x-lenient"?: true;
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Shape>>;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly format?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: number;
  readonly exclusiveMaximum?: number;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly patternProperties?: Readonly<Record<string, Shape>>;
  readonly additionalProperties?: Shape | boolean;
  readonly propertyNames?: Shape;
  readonly required?: readonly string[];
  readonly prefixItems?: readonly Shape[];
  readonly items?: Shape | boolean;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly anyOf?: readonly Shape[];
  readonly oneOf?: readonly Shape[];
  readonly allOf?: readonly Shape[];
  /** Present if no value is allowed. */
  readonly not?: Shape;
}

/** The keywords whose value is a type or a constraint. */
const constraintKeywords: readonly string[] = [
  "x-type",
  "x-lenient",
  "$ref",
  "type",
  "const",
  "enum",
  "required",
  "pattern",
  "contentEncoding",
  "multipleOf",
  "minimum",
  "maximum",
  "exclusiveMinimum",
  "exclusiveMaximum",
  "minLength",
  "maxLength",
  "minItems",
  "maxItems",
  "minProperties",
  "maxProperties",
];

/** The keywords whose value is a schema, or a list of schemas. */
const schemaKeywords: readonly string[] = [
  "items",
  "prefixItems",
  "additionalProperties",
  "propertyNames",
  "anyOf",
  "oneOf",
  "allOf",
];

/** The keywords whose value has schemas by name. */
const namedSchemaKeywords: readonly string[] = ["properties", "patternProperties", "$defs"];

/** Only standard formats are shown, because ArkType takes any text of a type's metadata as its format. */
const standardFormats: readonly unknown[] = [
  "date-time",
  "date",
  "time",
  "duration",
  "email",
  "hostname",
  "ipv4",
  "ipv6",
  "uri",
  "uuid",
  "byte",
  "binary",
];

/** Whether a value is a validator whose metadata {@link shapeOf} can keep out. Others may put private values anywhere. */
export function isReflectable(source: object): boolean {
  const vendor = (source as Partial<StandardSchemaV1>)["~standard"]?.vendor;
  return vendor === "zod" || vendor === "valibot" || vendor === "arktype";
}

/** Describing a validator is slow, and runs the functions that compute its defaults. */
const shapes = new WeakMap<object, Shape | undefined>();

/** Describes a validator. Returns undefined if it lacks Standard JSON Schema, is too large, or cannot be converted. */
export function shapeOf(validator: object): Shape | undefined {
  if (!shapes.has(validator)) shapes.set(validator, describe(validator));
  return shapes.get(validator);
}

function describe(validator: object): Shape | undefined {
  try {
    const { vendor } = (validator as StandardSchemaV1)["~standard"];
    if (vendor === "zod") return describeZod(validator);
    return vendor === "arktype" ? describeArkType(validator) : convert(validator, "inline");
  } catch {
    return undefined;
  }
}

/** References are the second choice, because Zod 4.3.0 throws at some ordinary schemas with them. */
function describeZod(validator: object): Shape | undefined {
  try {
    return convert(validator, "inline");
  } catch {
    return convert(validator, "ref");
  }
}

/** ArkType has no hook that could stop a conversion, so the form with references is measured first. */
function describeArkType(validator: object): Shape | undefined {
  const compact = convert(validator, "ref");
  return compact === undefined || inlinedLength(compact) > maxArkTypeChars ? compact : convert(validator, "inline");
}

function convert(validator: object, reused: "ref" | "inline"): Shape | undefined {
  const schema = inputJsonSchema(validator, shapeOptions(reused));
  // The copy is plain data, which every protocol can encode.
  return schema && (JSON.parse(JSON.stringify(withoutAnnotations(schema))) as Shape);
}

/** Copies the keywords that are known to hold no annotation. */
function withoutAnnotations(schema: unknown): unknown {
  if (typeof schema !== "object" || schema === null) return schema;
  if (Array.isArray(schema)) return schema.map(withoutAnnotations);
  const copy: Record<string, unknown> = {};
  for (const [keyword, value] of Object.entries(schema as JsonSchema)) {
    if (constraintKeywords.includes(keyword)) {
      copy[keyword] = value;
    } else if (schemaKeywords.includes(keyword)) {
      copy[keyword] = withoutAnnotations(value);
    } else if (namedSchemaKeywords.includes(keyword)) {
      const named = Object.entries(value as object).map(([name, part]) => [name, withoutAnnotations(part)]);
      copy[keyword] = Object.fromEntries(named);
    } else if (keyword === "format" && standardFormats.includes(value)) {
      copy[keyword] = value;
    } else if (keyword === "not" && Object.keys(value as object).length === 0) {
      // Any other `not` lists the values that are blocked.
      copy[keyword] = {};
    }
  }
  return copy;
}

/** Each library ignores the options of the others. Metadata can set any keyword, so the libraries must not read it. */
function shapeOptions(reused: "ref" | "inline"): object {
  const countZodPart = partCounter(reused === "inline" ? maxZodParts : Number.POSITIVE_INFINITY);
  const countValibotPart = partCounter(maxValibotParts);
  return {
    // https://zod.dev/json-schema#configuration
    unrepresentable: "any",
    metadata: new Map(),
    override(context: ZodContext): void {
      markZod(context);
      // Zod calls this hook once for each schema. It makes the copies at the end, with `JSON.stringify`.
      const { jsonSchema } = context;
      Object.defineProperty(jsonSchema, "toJSON", { value: () => countZodPart(jsonSchema), configurable: true });
    },
    reused,
    // https://arktype.io/docs/configuration#tojsonschema
    fallback: markArkType,
    useRefs: reused === "ref",
    // https://github.com/open-circle/valibot/tree/main/packages/to-json-schema
    errorMode: "ignore",
    ignoreActions: ["metadata"],
    // Replaces the global definitions, which include schemas that no contract uses.
    definitions: {},
    overrideSchema: (context: ValibotContext) => countValibotPart(markValibot(context)),
  };
}

function markZod({ zodSchema, jsonSchema }: ZodContext): void {
  const def = zodDefinitionOf(zodSchema);
  const { kind, instanceOf: instanceClass } = partOf(zodSchema);
  const typeName = def.type === "custom" ? builtInName(instanceClass) : def.type;
  Object.assign(jsonSchema, markOf(typeName), markOfLiterals(def.values ?? []), markOfTemporal(instanceClass));
  if (kind === "preprocess") Object.assign(jsonSchema, { "x-type": "preprocess" });
  if (def.coerce === true || def.type === "catch") Object.assign(jsonSchema, { "x-lenient": true });
  // Zod throws at a default that is no JSON, such as that of `z.bigint().catch(0n)`.
  Object.assign(jsonSchema, { default: undefined });
}

function markArkType(context: ArkTypeContext): JsonSchema {
  if (context.code !== "unit")
    return { ...context.base, ...(markOfTemporal(context.proto) ?? markOf(arkTypeName(context))) };
  return { ...context.base, ...markOfLiterals([context.unit]) };
}

function markValibot({ valibotSchema, jsonSchema }: ValibotContext): JsonSchema {
  ignoreRejections(jsonSchema["default"]);
  if ("fallback" in valibotSchema) Object.assign(jsonSchema, { "x-lenient": true });
  const { type } = valibotSchema;
  if (type === "loose_object") return { ...jsonSchema, additionalProperties: true };
  if (type === "literal") return { ...jsonSchema, ...markOfLiterals([valibotSchema.literal]) };
  return {
    ...jsonSchema,
    ...markOfTemporal(valibotSchema.class),
    ...markOf(type === "instance" ? builtInName(valibotSchema.class) : type),
  };
}

/** The keywords for a type that JSON lacks, by its name in lower case. Undefined for other types. */
function markOf(typeName: string | undefined): JsonSchema | undefined {
  if (typeName === "void" || typeName === "undefined") return { "x-type": "undefined" };
  if (typeName === "file" || typeName === "blob") return { type: "string", format: "binary", "x-type": "file" };
  const form = plainForms.get(typeName);
  return form && { ...form, "x-type": typeName };
}

/** The keywords for a Temporal class. Undefined for anything else. */
function markOfTemporal(instanceClass: unknown): JsonSchema | undefined {
  const type = temporalTypeOf(instanceClass);
  return type && { ...leafJsonSchemas[type], "x-type": type };
}

/** The keywords for the values of a literal, if JSON lacks their type. */
function markOfLiterals(values: readonly unknown[]): JsonSchema | undefined {
  if (values.length === 0) return undefined;
  if (values.every((value) => value === undefined)) return markOf("undefined");
  if (!values.every((value) => typeof value === "bigint")) return undefined;
  return { ...markOf("bigint"), const: undefined, enum: values.map(String) };
}

/** The name in lower case of a class that has a JSON form. */
function builtInName(instanceClass: unknown): string | undefined {
  // oxlint-disable-next-line no-restricted-globals -- names the class, and does not read the clock
  return [Date, Set, Map, Uint8Array].find((each) => each === instanceClass)?.name.toLowerCase();
}
