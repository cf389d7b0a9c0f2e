/*
 * Finds where a validator declares text, a number, a Temporal class or any value.
 *
 * Every page's bundle has this file. That is why it reads the definitions without `Part`, which would add 0.7 kB.
 * Tested in test/integration/validation/temporal.test.ts and test/peers/values/temporal.test.ts.
 */
import { type TemporalClass, temporalTypeOf } from "../../bytes/temporal.ts";
import type { StandardSchemaV1 } from "../../engine/types.ts";
import {
  definitionOf,
  fieldsOf,
  innerOf,
  isVoidSchema,
  itemsOf,
  type Members,
  restOf,
  rootOf,
  stagesOf,
  zodClassOf,
} from "./definitions.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/** One kind of value that a schema accepts. A union has several alternatives, and a wrapper those of its content. */
export interface Alternative {
  readonly isAny?: boolean;
  readonly isText?: boolean;
  /** The library's name for the type, such as `number` or `ZodBigInt`. */
  readonly kind?: string;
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
  /** Whether the validator is too large to read whole, as when its getters create new schemas endlessly. */
  readonly isEndless: boolean;
  /** Whether a part replaces an invalid value without an issue, as `.catch()` does. */
  readonly hasFallback: boolean;
  readonly isVoid: boolean;
}

/** Ends the search and the cache of a validator whose getters create new schemas endlessly. */
const maxSchemas = 4000;
/** Zod 4.6 follows all the schemas that have been created recursively, and overflows the stack in a longer chain. */
const maxDepth = 100;

const anything: readonly Alternative[] = [{ isAny: true }];

const surveys = /* @__PURE__ */ new WeakMap<object, Survey>();

/**
 * Reads a validator once. Runs none of its checks or transforms.
 *
 * @param isEndless whether to omit the search for a Temporal class, and to assume that there is one
 */
export function surveyOf(validator: StandardSchemaV1, isEndless = false): Survey {
  let found = surveys.get(validator);
  if (found === undefined) surveys.set(validator, (found = survey(validator, isEndless)));
  return found;
}

function survey(validator: StandardSchemaV1, isEndless: boolean): Survey {
  const known = new Map<unknown, readonly Alternative[]>();
  let rootSchema: unknown;
  let hasFallback = false;
  function read(schema: unknown): readonly Alternative[] {
    if (Object(schema) !== schema) return schema === undefined ? [] : [{ literal: schema, kind: typeof schema }];
    let found = known.get(schema);
    if (found === undefined) {
      // This entry ends the recursion of a schema that is its own alternative.
      known.set(schema, (found = anything));
      try {
        const def = definitionOf(schema as object);
        hasFallback ||= "catchValue" in def || "fallback" in def;
        known.set(schema, (found = alternativesOf(schema as object, read, rootSchema)));
      } catch {
        // A schema that cannot describe itself can still validate.
      }
      if (known.size > maxSchemas) known.delete(schema);
    }
    return found;
  }
  let root = anything;
  let namesClass = false;
  try {
    root = read((rootSchema = rootOf(validator) ?? {}));
    const depths = new Map(root.map((one) => [one, 0]));
    for (const [{ temporal, fields = {}, rest }, depth] of depths) {
      if ((isEndless ||= known.size >= maxSchemas || depth > maxDepth)) break;
      namesClass ||= temporal !== undefined;
      for (const inner of [...Object.values(fields), rest].flatMap(read))
        depths.set(inner, depths.get(inner) ?? depth + 1);
    }
  } catch {
    root = anything;
  }
  return { root, read, namesClass: namesClass || isEndless, isEndless, hasFallback, isVoid: isVoidSchema(validator) };
}

function alternativesOf(schema: MaybeZodSchema, read: Survey["read"], root: unknown): readonly Alternative[] {
  const def = definitionOf(schema);
  // A stage that accepts any value, as in `z.preprocess`, passes it on to the next.
  const stages = stagesOf(def);
  if (stages) return stages.map(read).find((stage) => !stage.some(({ isAny }) => isAny)) ?? anything;
  // Zod 4 keeps the result of a lazy schema's function, which may make a new schema in each call.
  const kept = schema._zod?.innerType;
  const inner = kept ? read(kept) : innerOf(def, root).flatMap(read);
  if (inner.length > 0) return inner;
  if (schema._zod?.values) return [...schema._zod.values].flatMap(read);

  const { typeName, type = "any" } = def;
  const kind = String(typeName ?? type);
  const instanceClass = zodClassOf(schema) ?? def["class"];
  if (temporalTypeOf(instanceClass)) return [{ temporal: instanceClass as TemporalClass }];
  if (!instanceClass && /any|unknown|custom|transform/i.test(kind)) return anything;
  const fields = fieldsOf(def);
  const item = restOf(def);
  // A JSON Schema does not show whether its validator keeps undeclared fields.
  const isLoose =
    /loose/.test(kind) ||
    def["unknownKeys"] === "passthrough" ||
    (fields === def["properties"] && /object|array|any/.test(kind));
  const pair = /map/i.test(kind) && { type: "tuple", items: [def["keyType"] ?? def["key"], item] };
  const rest = pair || (isLoose && (typeName || !item) ? {} : item || undefined);
  return [{ kind, isText: /string|template/i.test(kind), fields: (itemsOf(def) ?? fields) as Members, rest }];
}
