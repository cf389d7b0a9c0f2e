/*
 * Validators other than Zod and Valibot cannot be watched or stopped, and collect every issue. So the values of their
 * requests are counted, and an empty row must count for the issues of its missing fields.
 */
// Tested in test/integration/validation/request-values.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import type { Members } from "@pipit/codec/internal";
import type { Prices } from "../../request-size/measure-request.ts";
import { isObject } from "../../support/objects.ts";
import { type ArkTypeContext, inputJsonSchema, libraryOptions } from "../json/library-options.ts";

/** With more members, a union or enum has long issues, or many. */
const maxFewChoices = 4;
/** The names under which JSON Schema and Effect's syntax tree have choices, and parts that repeat. */
const choiceNames: readonly string[] = ["anyOf", "oneOf", "enum", "types", "enums"];
const repeatedNames: readonly string[] = ["items", "additionalProperties", "$defs", "rest", "indexSignatures"];

/** Returns the prices for a validator that cannot be watched. */
export function pricesOf(schema: StandardSchemaV1): Prices {
  const description = jsonSchemaOf(schema);
  const { widestRow, hasChoices } = survey((schema as { readonly ast?: unknown }).ast ?? description);
  // `{}` describes any value. A validator that takes no typed array may list each byte of one as a key.
  const takesBytes =
    description === undefined ||
    /"byte"|"uint8array"|(?<!"(?:properties|\$defs)":)\{\}/.test(JSON.stringify(description));
  return {
    object: Math.max(Math.ceil(widestRow / 2), hasChoices ? 11 : 3),
    item: hasChoices ? 2 : 1,
    byte: takesBytes ? 0 : 1,
  };
}

/** Finds the most needed fields of an object that can repeat, and whether a repeating part has many choices or is unknown. */
function survey(root: unknown): { readonly widestRow: number; readonly hasChoices: boolean } {
  let widestRow = 0;
  let hasChoices = root === undefined;
  const once = new Set([root]);
  const repeated = new Set<unknown>();
  for (const nodes of [once, repeated]) {
    for (const node of nodes) {
      if (!isObject(node)) continue;
      // Effect's recursion is a function, which may lead back to any part.
      if ((node as Members)["_tag"] === "Suspend") {
        hasChoices = true;
        repeated.add(root);
      }
      for (const [name, member] of Object.entries(node)) {
        if (!isObject(member) || name === "annotations") continue;
        (repeatedNames.includes(name) ? repeated : nodes).add(member);
        if (nodes === once) continue;
        widestRow = Math.max(widestRow, neededFields(node as Members, name));
        hasChoices ||= choiceNames.includes(name) && Object.keys(member).length > maxFewChoices;
      }
    }
  }
  return { widestRow, hasChoices };
}

/** If `node[name]` has the fields of an object, returns how many get an issue or a default when they are omitted. */
function neededFields(node: Members, name: string): number {
  const fields = Object.values(node[name] as object).filter(isObject) as Members[];
  const required = Array.isArray(node["required"]) ? node["required"].length : 0;
  if (name === "properties") return required + fields.filter((field) => "default" in field).length;
  return name === "propertySignatures" ? fields.filter((field) => !isOptionalInEffect(field)).length : 0;
}

/** Effect 3 marks the field, and Effect 4 its type. */
function isOptionalInEffect({ isOptional, type }: Members): boolean {
  return (isOptional ?? (type as { readonly context?: Members }).context?.["isOptional"]) === true;
}

function jsonSchemaOf(schema: StandardSchemaV1): unknown {
  try {
    // Without references, ArkType's description of models that embed each other grows exponentially.
    return inputJsonSchema(schema, { ...libraryOptions, fallback, useRefs: true });
  } catch {
    return undefined;
  }
}

function fallback({ base, proto }: ArkTypeContext): object {
  return /^Buffer$|\d(?:Clamped)?Array$/.test(proto?.name ?? "") ? { format: "byte" } : { type: "other", ...base };
}
