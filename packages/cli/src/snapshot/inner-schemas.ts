/** The parts of a Zod schema that its JSON Schema leaves out: what follows `.pipe()`, and the contents of maps and sets. */
import { isDeepStrictEqual } from "node:util";
import type { ZodDefinition, ZodSchema } from "@pipit/codec/internal";
import { failsCheck, type Finding } from "./finding.ts";
import type { InnerSchemas, MessageSnapshot } from "./snapshot.ts";

/** A schema inside a part of another, with the segment that it adds to that part's path. */
export type InnerSchema = readonly [segment: string, schema: MessageSnapshot];

/** The hidden rules that inner schemas describe. */
export const innerRules: readonly string[] = [
  "a rule after a transform",
  "the elements of a Set",
  "the entries of a Map",
];

/** Describes the inner schemas of one part. Includes those of what it wraps, which has no JSON Schema of its own. */
export function innerSchemasOf(
  part: object,
  describe: (schema: object, isConverted?: boolean) => MessageSnapshot,
): InnerSchema[] {
  const { def, innerType } = (part as ZodSchema)._zod;
  const child = (key: string): ZodSchema => def[key] as ZodSchema;
  switch (def.type) {
    case "set":
      return [["[]", describe(child("valueType"))], sizeOf(def)];
    case "map":
      return [["{key}", describe(child("keyType"))], ["{}", describe(child("valueType"))], sizeOf(def)];
    case "pipe": {
      // The JSON Schema describes the first side that is no function.
      const [first, second] = [child("in"), child("out")].filter(({ _zod }) => _zod.def.type !== "transform");
      const earlier = first === undefined ? [] : innerSchemasOf(first, describe);
      const stage = 1 + earlier.filter(([segment]) => segment.startsWith("(pipe")).length;
      return second === undefined ? earlier : [...earlier, [`(pipe ${stage})`, describe(second, true)]];
    }
    default: {
      // The content of a nullable is a member of `anyOf`, and so a part of its own.
      const content = def.type === "nullable" ? undefined : (innerType ?? def["innerType"]);
      return content === undefined ? [] : innerSchemasOf(content, describe);
    }
  }
}

/** Describes the allowed sizes of a map or set as the range of an integer. */
function sizeOf({ checks = [] }: ZodDefinition): InnerSchema {
  const limits = (key: string): number[] =>
    checks.map(({ _zod: { def } }) => def[key] ?? def["size"]).filter((limit) => typeof limit === "number");
  const minimum = Math.max(0, ...limits("minimum"));
  const maximum = Math.min(...limits("maximum"));
  return ["(size)", { validator: { type: "integer", minimum, ...(maximum < Infinity && { maximum }) } }];
}

/**
 * Compares the inner schemas that two versions of a message have at the same path. The cases of a union may have several
 * there. Each one that has changed is compared with the most compatible of the reader's changed ones.
 */
export function compareInnerSchemas(
  written: InnerSchemas,
  read: InnerSchemas,
  compare: (written: MessageSnapshot, read: MessageSnapshot, path: string) => Finding[],
): Finding[] {
  return Object.entries(written).flatMap(([path, sent]) => {
    const accepted = read[path] ?? [];
    const candidates = subtract(accepted, sent);
    const changed = subtract(sent, accepted);
    // Compared with itself, a schema yields the rules that no check can judge.
    const unjudged = subtract(sent, changed).flatMap((schema) => compare(schema, schema, path));
    const found = changed.flatMap((schema) => {
      const results = candidates.map((candidate) => compare(schema, candidate, path));
      return results.sort((a, b) => a.filter(failsCheck).length - b.filter(failsCheck).length)[0] ?? [];
    });
    return [...unjudged, ...found];
  });
}

/** Removes one equal schema for each of `others`. */
function subtract(schemas: readonly MessageSnapshot[], others: readonly MessageSnapshot[]): MessageSnapshot[] {
  const rest = [...schemas];
  for (const other of others) {
    const i = rest.findIndex((schema) => isDeepStrictEqual(schema, other));
    if (i >= 0) rest.splice(i, 1);
  }
  return rest;
}
