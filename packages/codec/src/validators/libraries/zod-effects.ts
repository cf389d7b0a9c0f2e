/*
 * Finds out what a Zod 4 schema may do to a value, so that a server can leave out the copies and parses of a reply that
 * cannot matter. Tested in packages/server/src/validation/sent-output.test.ts.
 */
import { temporalTypeOf } from "../../bytes/temporal.ts";
import type { StandardSchemaV1 } from "../../engine/types.ts";
import { type Definition, zodClassOf } from "./definitions.ts";
import { surveyOf } from "./read-alternatives.ts";
import type { MaybeZodSchema, ZodDefinition } from "./zod-internals.ts";
import { everyDefinition, lacksTransforms, syncKinds } from "./zod-is-sync.ts";

/** What is certain about a schema. Nothing is certain about the schemas of other libraries. */
export interface SchemaEffects {
  /**
   * Whether the schema leaves its own output unchanged. It has no transform or default, and only its scalars have
   * refinements, or unions without a discriminator.
   */
  readonly onlySelects: boolean;
  /** Whether the schema only selects, and converts no value to text. Its output is then as plain as its input. */
  readonly keepsPlain: boolean;
  /**
   * Whether a schema that is closed or keeps plain may name a Temporal class, and so have its values in the output, even
   * for an input of text. Other schemas are not searched, since they may be endless.
   */
  readonly namesTemporal: boolean;
  /**
   * The names of the fields that a closed schema lists, at any depth; undefined for other schemas. A closed schema passes
   * only scalars to functions, and builds new objects and collections. So it neither changes its input nor keeps a part of
   * it, apart from dates. It reads a field only if that is listed or enumerable, and needs no key for `undefined`.
   */
  readonly closedNames: ReadonlySet<unknown> | undefined;
}

/** A `bigint` is left out, since a union with one may take it as a number. */
const scalarKinds: ReadonlySet<unknown> = /* @__PURE__ */ new Set(["string", "number", "boolean", "null", "enum"]);

/** The kinds that may pass an object on as it is, or take `undefined` for a required key. */
const openKinds: ReadonlySet<unknown> = /* @__PURE__ */ new Set([
  "any",
  "unknown",
  "undefined",
  "literal",
  "overwrite",
]);

/** Reads the schemas of a validator, which run in turn. Runs none of their checks or transforms. */
export function effectsOf(schemas: readonly StandardSchemaV1[]): SchemaEffects {
  const onlySelects = schemas.every((schema) => everyDefinition(schema, selects, onlyChecksScalars));
  const names = new Set<unknown>();
  const isClosedPart = (def: Definition): boolean => {
    const { shape = {}, keyType } = def as ZodDefinition;
    // A record whose keys are an enum reads them as an object reads its fields.
    for (const name of [...Object.keys(shape), ...((keyType as MaybeZodSchema | undefined)?._zod?.values ?? [])])
      names.add(typeof name === "number" ? String(name) : name);
    return syncKinds.has(kindOf(def)) && !openKinds.has(kindOf(def)) && def["mode"] !== "loose" && !coercesToText(def);
  };
  const isClosed = schemas.every((schema) => everyDefinition(schema, isClosedPart, takesOnlyScalars));
  const keepsPlain = onlySelects && schemas.every((schema) => everyDefinition(schema, (def) => !coercesToText(def)));
  return {
    onlySelects,
    keepsPlain,
    namesTemporal: (isClosed || keepsPlain) && schemas.some((schema) => surveyOf(schema).namesClass),
    closedNames: isClosed ? names : undefined,
  };
}

function kindOf(def: Definition): unknown {
  return def["check"] ?? def["type"];
}

function selects(def: Definition): boolean {
  const kind = kindOf(def);
  if (kind === "union") return def["discriminator"] !== undefined && def["unionFallback"] !== true;
  return syncKinds.has(kind) && kind !== "default" && kind !== "overwrite";
}

/** `z.coerce.string()` turns any object into text. */
function coercesToText(def: Definition): boolean {
  return def["type"] === "string" && def["coerce"] === true;
}

function onlyChecksScalars(part: object): boolean {
  return takesOnlyScalars(part) && lacksTransforms(part);
}

/** Whether a part refuses every value that can be changed, before a function of the user could get it. */
function takesOnlyScalars(part: MaybeZodSchema | undefined): boolean {
  const def = part?._zod?.def;
  switch (def?.type) {
    case "optional":
    case "nullable":
      return takesOnlyScalars(def.innerType);
    case "pipe":
      return takesOnlyScalars(def.in);
    case "union":
      return def.options?.every(takesOnlyScalars) === true;
    case "literal":
      return def.values?.every((value) => value === null || scalarKinds.has(typeof value)) === true;
    case "custom":
      return temporalTypeOf(zodClassOf(part)) !== undefined;
    default:
      return scalarKinds.has(def?.type) && def?.coerce !== true;
  }
}
