/* What a snapshot stores of a validator beyond its JSON Schema: the rules and the schemas that this leaves out. */
// Tested in packages/cli/test/snapshot and packages/cli/peers/validators.
import {
  isTemporalType,
  partOf,
  temporalTypeOf,
  zodChecksOf,
  zodClassOf,
  zodContentOf,
  type ZodDefinition,
  zodDefinitionOf,
  zodVersionOf,
} from "@pipit/codec/internal";
import {
  type Annotate,
  extendedSchemaOf,
  markAddedType,
  markDefault,
  opaqueRules,
  type ReadDefault,
  type ValidatorSchema,
  visibleChecks,
} from "./extended-schema.ts";

/** Holds the names of a part's hidden rules. */
export const rulesKeyword = "x-hidden-rules";

/** The hidden rule of a whole message whose library is too old to describe it reliably. */
export const needsNewerLibrary = "some dates and refinements, which need Zod 4.3";

/**
 * Like `extendedSchemaOf`, and names each rule that the result does not show. The result is plain data.
 *
 * @throws what the validator throws for a schema that it cannot describe
 */
export function schemaWithHiddenRules(
  validator: unknown,
  readDefault: ReadDefault,
  annotate: Annotate,
): ValidatorSchema | undefined {
  const converted = extendedSchemaOf(validator, readDefault, annotate, valibotOptions(readDefault));
  if (converted === undefined) return undefined;
  const schema = JSON.parse(JSON.stringify(converted)) as ValidatorSchema;
  const hidden = hiddenByLibrary(validator);
  if (hidden !== undefined) addHiddenRule(schema, hidden);
  return schema;
}

/** The names of the rules that one part of a schema does not show. */
export function hiddenRulesOf(schema: ValidatorSchema): readonly string[] {
  const opaque = schema["x-opaque"];
  return (schema[rulesKeyword] as string[] | undefined) ?? (opaque === undefined ? [] : [opaque]);
}

/** Records one more rule that `schema` does not show. */
export function addHiddenRule(schema: ValidatorSchema, rule: string): void {
  schema[rulesKeyword] = [...hiddenRulesOf(schema), rule];
  schema["x-opaque"] ??= rule;
}

/**
 * Records all rules of a part that its JSON Schema does not show.
 *
 * @param isConverted whether the part gets the result of a pipe, and not what was sent. A Temporal class is then a custom
 *   type like any other class
 */
export function annotateHiddenRules(part: object, schema: ValidatorSchema, isConverted = false): void {
  const rules = hiddenZodRules(part, isConverted);
  // The class that a function returns says nothing about what a peer must send.
  const isPreprocessed = partOf(part).kind === "preprocess";
  if (isTemporalType(schema.type) && (isConverted || isPreprocessed)) {
    delete schema.type;
    schema["x-opaque"] = rules[0] as string;
  }
  const opaque = schema["x-opaque"];
  if (opaque !== undefined && !rules.includes(opaque)) rules.unshift(opaque);
  if (rules.length > 0) schema[rulesKeyword] = rules;
}

/**
 * Names all rules of a part of a Zod schema that its JSON Schema does not show; `x-opaque` names only one. Includes
 * the rules of what the part wraps, since Zod merges a wrapper's JSON Schema with that of its content.
 */
function hiddenZodRules(part: object, isConverted: boolean): string[] {
  const def = zodDefinitionOf(part);
  const wrapped = mergedSchemasOf(part);
  // Of a pipe, only the first side that is no function is described.
  const later = wrapped.slice(1).map(zodDefinitionOf).flatMap(zodChecksOf);
  return [
    ...opaqueRules(def, isConverted ? undefined : zodClassOf(part)),
    ...wrapped.flatMap((each) => hiddenZodRules(each, isConverted || each === def["out"])),
    ...later.filter(({ check = "" }) => visibleChecks.test(check)).map(() => "a rule after a transform"),
  ];
}

/** The schemas whose JSON Schema Zod merges into that of a wrapper or pipe. */
function mergedSchemasOf(part: object): object[] {
  const def = zodDefinitionOf(part);
  // The content of a nullable is a member of `anyOf`, and so a part of its own.
  const content = def.type === "nullable" ? [] : [zodContentOf(part), def.in, def["out"] as object | undefined];
  return content.flatMap((each) => (each && zodDefinitionOf(each).type !== "transform" ? [each] : []));
}

/** What `@valibot/to-json-schema` passes to its hooks. `errors` is set for what JSON Schema cannot express. */
interface ValibotHookContext {
  readonly valibotAction: { readonly type: string };
  readonly valibotSchema: { readonly type: string; readonly default?: unknown; readonly class?: unknown };
  readonly jsonSchema: ValidatorSchema;
  readonly errors: readonly string[] | undefined;
}

/** By default, one action such as `trim` fails the whole conversion. These options mark only its part. */
function valibotOptions(readDefault: ReadDefault): object {
  return {
    errorMode: "ignore",
    overrideAction({ valibotAction: { type }, jsonSchema, errors }: ValibotHookContext): void {
      const isOnlyAType = /^(?:brand|flavor|readonly)$/.test(type);
      if (errors !== undefined && !isOnlyAType) addHiddenRule(jsonSchema, `Valibot's ${type}`);
    },
    overrideSchema({ valibotSchema, jsonSchema, errors }: ValibotHookContext): void {
      const { type, default: given } = valibotSchema;
      if (given !== undefined)
        markDefault(readDefault(typeof given === "function" ? (given as () => unknown) : () => given), jsonSchema);
      const temporal = temporalTypeOf(valibotSchema.class);
      if (temporal !== undefined) jsonSchema.type = temporal;
      if (errors === undefined || temporal !== undefined) return;
      markAddedType(type, jsonSchema);
      if (!/^(?:date|bigint|nan|undefined|void)$/.test(type)) addHiddenRule(jsonSchema, `Valibot's ${type}`);
    },
  };
}

/** Names what a validator's library may leave out of its JSON Schema without a trace. */
function hiddenByLibrary(validator: unknown): string | undefined {
  const version = zodVersionOf(validator);
  if (version === undefined) return "any transforms, and the rules that follow them";
  // Zod 4.2 skips its `override` hook for a schema that another one was derived from.
  return version.major === 4 && version.minor < 3 ? needsNewerLibrary : undefined;
}

/** A schema inside a part of another, with the segment that it adds to that part's path. */
export type InnerSchema<Described> = readonly [
  segment: string,
  schema: Described | { readonly validator: ValidatorSchema },
];

/**
 * Describes what follows `.pipe()`, and the contents of maps and sets. Includes those of what the part wraps, which has
 * no JSON Schema of its own.
 */
export function innerSchemasOf<Described>(
  part: object,
  describe: (schema: object, isConverted?: boolean) => Described,
): InnerSchema<Described>[] {
  const def = zodDefinitionOf(part);
  const describeChild = (key: string): Described => describe(def[key] as object);
  if (def.type === "set") return [["[]", describeChild("valueType")], sizeOf(def)];
  if (def.type === "map") return [["{key}", describeChild("keyType")], ["{}", describeChild("valueType")], sizeOf(def)];
  // Of a pipe, the JSON Schema describes the first side that is no function.
  const [first, second] = mergedSchemasOf(part);
  const earlier = first === undefined ? [] : innerSchemasOf(first, describe);
  const stage = 1 + earlier.filter(([segment]) => segment.startsWith("(pipe")).length;
  return second === undefined ? earlier : [...earlier, [`(pipe ${stage})`, describe(second, true)]];
}

/** Describes the allowed sizes of a map or set as the range of an integer. */
function sizeOf(def: ZodDefinition): InnerSchema<never> {
  const limits = (key: string): number[] =>
    zodChecksOf(def)
      .map((check) => check[key] ?? check["size"])
      .filter((limit) => typeof limit === "number");
  const minimum = Math.max(0, ...limits("minimum"));
  const maximum = Math.min(...limits("maximum"));
  return ["(size)", { validator: { type: "integer", minimum, ...(maximum < Infinity && { maximum }) } }];
}

/** The names and numbers of an enum's numeric members. Empty for any other part. */
export function numericMembersOf(part: object): [name: string, value: unknown][] {
  const def = zodDefinitionOf(part);
  // The object of a TypeScript enum also maps each number back to its name.
  return def.type === "enum"
    ? Object.entries(def["entries"] as object).filter(([, value]) => Number.isFinite(value))
    : [];
}
