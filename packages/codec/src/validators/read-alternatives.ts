/*
 * Finds where a validator declares text, a Temporal class or any value. It reads the definitions of Zod 4, Zod 3 and
 * Valibot, and the Standard JSON Schema of other validators, such as ArkType's.
 *
 * Every page's bundle has this file. That is why it does not use `readInput`, which finds much more, in 2 kB.
 * Tested in test/integration/validation/temporal.test.ts and test/peers/values/temporal.test.ts.
 */
import { type TemporalClass, temporalTypeOf } from "../bytes/temporal.ts";
import type { StandardSchemaV1 } from "../engine/types.ts";
import type { Members } from "./validator-parts.ts";

/** One kind of value that a schema accepts. A union has several alternatives, and a wrapper those of its content. */
export interface Alternative {
  readonly isAny?: boolean;
  readonly isText?: boolean;
  readonly temporal?: TemporalClass | undefined;
  /** The only value that is accepted, such as the tag of a union's member. */
  readonly literal?: unknown;
  /** The schemas of an object's fields, or of a tuple's items. */
  readonly fields?: Members | undefined;
  /** The schema of all other fields or items. The items of a `Map` are pairs. */
  readonly rest?: unknown;
}

/** What is known about a validator. */
export interface Survey {
  readonly root: readonly Alternative[];
  /** Returns the alternatives of a schema inside the validator; none for `undefined`. */
  readonly read: (schema: unknown) => readonly Alternative[];
  /** Whether the validator may name a Temporal class. */
  readonly namesClass: boolean;
}

/** The members that matter here, of the schemas of all libraries and of their definitions. */
interface Definition extends Members {
  readonly _zod?: { readonly def: Definition; readonly values?: Set<unknown> };
  readonly _def?: Definition;
  readonly $ref?: string;
  readonly getter?: () => unknown;
  readonly pipe?: readonly Definition[];
}

/** Ends the search and the cache of a validator whose getters create new schemas endlessly. */
const maxSchemas = 4000;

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

const anything: readonly Alternative[] = [{ isAny: true }];

const surveys = /* @__PURE__ */ new WeakMap<object, Survey>();

/** Reads a validator once. Runs none of its checks or transforms. */
export function surveyOf(validator: StandardSchemaV1): Survey {
  let found = surveys.get(validator);
  if (found === undefined) surveys.set(validator, (found = survey(validator)));
  return found;
}

function survey(validator: StandardSchemaV1): Survey {
  const known = new Map<unknown, readonly Alternative[]>();
  let rootSchema: unknown = validator;
  function read(schema: unknown): readonly Alternative[] {
    if (Object(schema) !== schema) return schema === undefined ? [] : [{ literal: schema }];
    let found = known.get(schema);
    if (found === undefined) {
      // This entry ends the recursion of a schema that is its own alternative.
      known.set(schema, (found = anything));
      try {
        known.set(schema, (found = alternativesOf(schema as Definition, read, rootSchema)));
      } catch {
        // A schema that cannot describe itself can still validate.
      }
      if (known.size > maxSchemas) known.delete(schema);
    }
    return found;
  }
  try {
    const { vendor, jsonSchema } = validator["~standard"] as { vendor: string; jsonSchema?: { input: Convert } };
    if (vendor !== "zod" && !("~run" in validator))
      rootSchema = jsonSchema?.input({
        target: "draft-2020-12",
        libraryOptions: { fallback, overrideSchema, errorMode: "ignore" },
      });
    const root = read(rootSchema ?? {});
    const all = new Set(root);
    for (const { temporal, fields = {}, rest } of all) {
      if (temporal !== undefined || known.size >= maxSchemas) return { root, read, namesClass: true };
      for (const inner of [...Object.values(fields), rest].flatMap(read)) all.add(inner);
    }
    return { root, read, namesClass: false };
  } catch {
    return { root: anything, read, namesClass: false };
  }
}

type Convert = (options: object) => unknown;

/** Describes a type that JSON lacks, for which ArkType would otherwise throw. */
function fallback({ code, base, proto }: Members): Members {
  return { type: code, class: proto, ...(base as Members) };
}

/** Keeps the class of an `instance` in a Valibot schema that `toStandardJsonSchema` has wrapped. */
function overrideSchema({ valibotSchema, jsonSchema }: Record<"valibotSchema" | "jsonSchema", Members>): unknown {
  // The converter has called the user's function. If that is async, its unhandled rejection would end the process.
  if (jsonSchema["default"] instanceof Promise) jsonSchema["default"].catch(() => undefined);
  return valibotSchema["class"] && { class: valibotSchema["class"] };
}

/** The class of a schema from `z.instanceof`. A copy of that schema, as `refine` makes, only refers to its original. */
export function zodClassOf(schema: unknown): unknown {
  const { _zod } = Object(schema) as { _zod?: { readonly bag?: Members; readonly parent?: unknown } };
  return _zod && (_zod.bag?.["Class"] ?? zodClassOf(_zod.parent));
}

function alternativesOf(schema: Definition, read: Survey["read"], root: unknown): readonly Alternative[] {
  const def = schema._zod?.def ?? schema._def ?? schema;
  const { $ref, getter, pipe, typeName, type = "any", shape = def["entries"], items } = def;
  const kind = String(typeName ?? type);
  if ($ref) return read($ref.split("/").reduce((owner, key) => (key === "#" ? owner : (owner as Members)[key]), root));
  // Valibot's function may choose a schema by the input.
  if (getter) return getter.length > 0 ? anything : read(getter());
  // A stage that accepts any value, as in `z.preprocess`, passes it on to the next.
  const stages = pipe?.filter((stage) => stage["kind"] === "schema") ?? [def["in"], def["out"]];
  if (stages[0]) return stages.map(read).find((stage) => !stage.some(({ isAny }) => isAny)) ?? anything;
  const inner = innerNames.flatMap((name) => def[name]).flatMap(read);
  if (inner.length > 0) return inner;
  if (schema._zod?.values) return [...schema._zod.values].flatMap(read);
  if (kind === "ZodBranded") return read(type);

  const instanceClass = zodClassOf(schema) ?? def["class"];
  if (!instanceClass && /any|unknown|custom|transform|predicate/i.test(kind)) return anything;
  const isTuple = Array.isArray(items);
  const item = restNames.map((name) => def[name]).find(Boolean) ?? (kind === "ZodArray" ? type : !isTuple && items);
  const isLoose =
    /loose/.test(kind) || def["unknownKeys"] === "passthrough" || (!shape && /object|array|proto/.test(kind));
  const fields = (typeof shape === "function" ? shape() : shape) ?? def["properties"] ?? def["prefixItems"];
  const pair = /map/i.test(kind) && { type: "tuple", items: [def["keyType"] ?? def["key"], item] };
  const temporal = temporalTypeOf(instanceClass) && (instanceClass as TemporalClass);
  const rest = pair || (isLoose && !temporal && (typeName || !item) ? {} : item || undefined);
  return [{ isText: /string|template/i.test(kind), temporal, fields: (isTuple ? items : fields) as Members, rest }];
}
