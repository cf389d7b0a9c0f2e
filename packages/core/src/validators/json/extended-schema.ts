/*
 * The JSON Schema of what a validator accepts, extended with what JSON Schema cannot say. The command line stores it in
 * snapshots, and derives `.proto` files from it, so a new release of a library must not change it.
 */
// Tested in packages/cli/test/validators and packages/cli/peers/validators.
import {
  hasOptionalKey,
  isExactOptional,
  partOf,
  temporalTypeOf,
  zodChecksOf,
  zodClassOf,
  type ZodDefinition,
  zodDefinitionOf,
  zodValuesOf,
} from "@pipit/codec/internal";
import { type ArkTypeContext, inputJsonSchema, type ValibotContext } from "./library-options.ts";

/** A JSON Schema of draft 2020-12, with the extensions below. */
export interface ValidatorSchema {
  /** Also `date`, `bigint`, `set`, `map`, `file`, `nan` or `undefined`. */
  type?: string | string[];
  /** For a `bigint`, `int64` or `uint64`. Its `minimum` and `maximum` are decimal strings. */
  format?: string;
  /** Names a rule that the schema does not show, such as "a refinement". */
  "x-opaque"?: string;
  /** Whether the value may be `undefined`. */
  "x-optional"?: boolean;
  /** Zod's string formats with their options. Unlike their patterns, these are the same in each release of Zod. */
  "x-formats"?: string[];
  /** Whether the default varies between calls, and is therefore left out. */
  "x-computed-default"?: true | undefined;
  /** The pattern of a URL's host name. */
  "x-hostname"?: string;
  $ref?: string;
  $defs?: Record<string, ValidatorSchema>;
  anyOf?: ValidatorSchema[];
  oneOf?: ValidatorSchema[];
  allOf?: ValidatorSchema[];
  enum?: unknown[];
  properties?: Record<string, ValidatorSchema>;
  required?: string[];
  additionalProperties?: ValidatorSchema | boolean;
  propertyNames?: ValidatorSchema;
  prefixItems?: ValidatorSchema[];
  items?: ValidatorSchema | boolean;
  [keyword: string]: unknown;
}

/** Returns the default that `read` yields, as JSON. Undefined if it varies between calls. */
export type ReadDefault = (read: () => unknown) => unknown;

/** Adds keywords to the description of a part. Only Zod reveals its parts in this way. */
export type Annotate = (part: object, schema: ValidatorSchema) => void;

/**
 * Describes a validator's input. Returns undefined if neither it nor the project's Zod can convert it.
 *
 * @param moreOptions further options for the validator's library
 * @throws what the validator throws for a schema that it cannot describe
 */
export function extendedSchemaOf(
  validator: unknown,
  readDefault: ReadDefault,
  annotate: Annotate,
  moreOptions?: object,
): ValidatorSchema | undefined {
  function override({ zodSchema, jsonSchema }: { zodSchema: object; jsonSchema: ValidatorSchema }): void {
    markZod(zodSchema, jsonSchema, readDefault);
    annotate(zodSchema, jsonSchema);
  }
  return inputJsonSchema(validator, { ...extendingOptions, override, ...moreOptions });
}

/** Each library ignores the options of the others. */
const extendingOptions = {
  // https://zod.dev/json-schema#override
  unrepresentable: "any",
  // https://arktype.io/docs/configuration#tojsonschema
  fallback({ code, base, domain, proto }: ArkTypeContext): ValidatorSchema {
    const type = domain === "bigint" ? domain : temporalTypeOf(proto);
    if (type !== undefined) return { ...base, type };
    return { ...base, ...(code === "date" && { type: code }), "x-opaque": `ArkType's ${code}` };
  },
  overrideSchema({ valibotSchema, jsonSchema }: ValibotContext): ValidatorSchema | undefined {
    const type = temporalTypeOf(valibotSchema.class);
    return type && { ...jsonSchema, type };
  },
};

/** Names a type that JSON Schema lacks, given as Zod and Valibot call it. */
export function markAddedType(type: string, schema: ValidatorSchema): void {
  if (/^(?:date|bigint|set|map|file|nan|undefined)$/.test(type)) schema.type = type;
  if (type === "void") schema.type = "undefined";
}

/** Sets a default, or says that it is computed. */
export function markDefault(value: unknown, schema: ValidatorSchema): void {
  schema["default"] = value;
  schema["x-computed-default"] = value === undefined || undefined;
}

function markZod(zod: object, schema: ValidatorSchema, readDefault: ReadDefault): void {
  const def = zodDefinitionOf(zod);
  const instanceClass = zodClassOf(zod);
  const temporal = temporalTypeOf(instanceClass);
  if (temporal !== undefined) schema.type = temporal;
  const checks = zodChecksOf(def);
  markAddedType(def.type, schema);
  if (def.type === "bigint") markBigint(checks, schema);
  if (def.type === "nonoptional") delete schema["x-optional"];
  if (def.type === "optional") schema["x-optional"] = true;
  if (isExactOptional(zod)) schema["x-opaque"] = "an exactOptional";
  if (def.type === "catch") delete schema["default"];
  if (def.type === "default" || def.type === "prefault") {
    schema["x-optional"] = true;
    markDefault(
      readDefault(() => def["defaultValue"]),
      schema,
    );
  }
  if (def.type === "tuple") markTuple(def, schema);
  if (def.type === "number") markNumber(checks, schema);
  if (def.type === "record") markRecord(def, schema);
  for (const { hostname } of checks) if (hostname instanceof RegExp) schema["x-hostname"] = String(hostname);
  const formats = checks.filter(({ check }) => check === "string_format").map(describeFormat);
  if (formats.length > 0) schema["x-formats"] = formats;
  const [opaque] = opaqueRules(def, instanceClass);
  if (opaque !== undefined) schema["x-opaque"] = opaque;
}

/** Older releases of Zod leave out a tuple's length. */
function markTuple(def: ZodDefinition, schema: ValidatorSchema): void {
  const items = def.items ?? [];
  schema["minItems"] ??= items.findLastIndex((item) => !hasOptionalKey(partOf(item))) + 1;
  if (def["rest"]) return;
  schema.items = false;
  schema["maxItems"] ??= items.length;
}

/** Older releases of Zod forget the bounds that precede `.int()`. */
function markNumber(checks: readonly ZodDefinition[], schema: ValidatorSchema): void {
  for (const { check, value, inclusive } of checks) {
    if (typeof value !== "number" || inclusive !== true) continue;
    if (check === "greater_than" && value > Number(schema["minimum"])) schema["minimum"] = value;
    if (check === "less_than" && value < Number(schema["maximum"])) schema["maximum"] = value;
  }
}

/** Releases of Zod disagree on numeric keys, and on whether optional values need their keys. */
function markRecord(def: ZodDefinition, schema: ValidatorSchema): void {
  const key = def["keyType"] as object;
  const keys = zodValuesOf(key);
  if (zodDefinitionOf(key).type === "number") {
    schema.propertyNames = { type: "string", "x-formats": ["number"], "x-opaque": "the range of numeric keys" };
  }
  if (hasOptionalKey(partOf(def.valueType as object))) delete schema.required;
  else if (keys !== undefined && def["partial"] !== true) schema.required = [...keys].map(String);
}

function markBigint(checks: readonly ZodDefinition[], schema: ValidatorSchema): void {
  let minimum: bigint | undefined;
  let maximum: bigint | undefined;
  for (const { check, format, value, inclusive } of checks) {
    if (format !== undefined) schema.format = format;
    if (typeof value !== "bigint") continue;
    const step = inclusive === true ? 0n : 1n;
    if (check === "greater_than" && (minimum === undefined || value + step > minimum)) minimum = value + step;
    if (check === "less_than" && (maximum === undefined || value - step < maximum)) maximum = value - step;
    if (check === "multiple_of") schema["x-opaque"] = "the divisor of a bigint";
  }
  if (minimum !== undefined) schema["minimum"] = String(minimum);
  if (maximum !== undefined) schema["maximum"] = String(maximum);
}

const formatOptions =
  /* @__PURE__ */ "offset local precision version prefix suffix includes position alg protocol".split(" ");

/** Such as `datetime offset=true`. */
function describeFormat(def: ZodDefinition): string {
  if (def.format === "regex") return String(def["pattern"]);
  const options = formatOptions.filter((name) => (def[name] ?? false) !== false);
  return [def.format, ...options.map((name) => `${name}=${String(def[name])}`)].join(" ");
}

const opaqueTypes: Readonly<Record<string, string>> = {
  pipe: "a transform",
  transform: "a transform",
  success: "a transform",
  catch: "a catch",
  custom: "a custom type",
  set: "the elements of a Set",
  map: "the entries of a Map",
};

/** The checks whose rule a JSON Schema shows. */
export const visibleChecks: RegExp =
  /^(?:(?:greater|less)_than|multiple_of|(?:min|max)_\w+|\w+_equals|\w+_format|mime_type|describe|meta)$/;

/** Names each rule of one Zod schema that its JSON Schema does not show. */
export function opaqueRules(def: ZodDefinition, instanceClass: unknown): string[] {
  const checks = zodChecksOf(def);
  const isTransform = ({ check }: ZodDefinition): boolean => check === "overwrite";
  const isRefinement = ({ check = "", fn }: ZodDefinition): boolean => fn !== undefined || !visibleChecks.test(check);
  // A custom type is its own first check.
  const refinements = checks
    .slice(def.type === "custom" ? 1 : 0)
    .filter((each) => isRefinement(each) && !isTransform(each));
  return [
    temporalTypeOf(instanceClass) === undefined && opaqueTypes[def.type],
    ...checks.filter(isTransform).map(() => "a transform"),
    ...refinements.map(() => "a refinement"),
    def["coerce"] === true && "a coercion",
    // These are often relative to the time at which the module is loaded.
    def.type === "date" && checks.some((each) => !isTransform(each) && !isRefinement(each)) && "the bounds of a date",
    def.values?.some((value) => value === undefined || typeof value === "bigint") && "a literal that JSON lacks",
    def.type === "union" && def["inclusive"] === false && !("discriminator" in def) && "an exclusive union",
  ].filter((rule) => typeof rule === "string");
}
