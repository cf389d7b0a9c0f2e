/*
 * A refinement or transform often parses a payload that its schema has left open, as `unknown` does. That inner parse cannot be
 * watched, and makes an issue for each invalid item. So the requests of such a schema keep the default count of values.
 */
// Tested in test/integration/validation/request-values.test.ts.
import { definitionOf, type Members, type Part, partOf } from "@pipit/codec/internal";
import { multipliesItself } from "./kept-copies.ts";
import { isPart, partsInside } from "./running-parts.ts";

/** A getter can make new parts without end. */
const [maxLevels, maxParts] = [32, 10_000];

/** Whether a schema of Zod or Valibot may give a function of the user a value that may be anything. */
export function passesUncheckedValues(schema: object): boolean {
  if (multipliesItself(schema)) return true;
  /** The level of each part. A part can be in both maps. */
  const outsideFunctions = new Map([[schema, 0]]);
  const insideFunctions = new Map<object, number>();
  for (const levels of [outsideFunctions, insideFunctions]) {
    for (const [one, level] of levels) {
      const part = partOf(one);
      if (getsRawInput(part)) return true;
      const isPassedOn = levels === insideFunctions || hasFunction(part);
      if (isPassedOn && acceptsAnything(part)) return true;
      const next = isPassedOn ? insideFunctions : outsideFunctions;
      if (level >= maxLevels || next.size >= maxParts) continue;
      for (const inner of schemasInside(part)) if (!next.has(inner)) next.set(inner, level + 1);
    }
  }
  return false;
}

/** Whether a part gives its input to a function of the user before any check, as `custom` and `preprocess` do. */
function getsRawInput({ kind, definition }: Part): boolean {
  return kind === "custom" || kind === "preprocess" || (kind === "lazy" && definition["async"] === true);
}

/** Whether a function of the user gets the output of the parts inside a part. */
function hasFunction(part: Part): boolean {
  const { pipe, effect, out, transform } = part.definition;
  if (Array.isArray(pipe)) return pipe.some(({ type }: Members) => /check|transform|guard|_items?$/.test(String(type)));
  if (effect !== undefined) return true;
  if (isPart(out) && (transform !== undefined || partOf(out).kind === "transform")) return true;
  return checksOf(part).some((check) => definitionOf(check)["check"] === "custom");
}

function acceptsAnything(part: Part): boolean {
  const { kind, isLoose } = part;
  if (kind !== "union") return kind === "unknown" || kind === "any" || (kind === "object" && isLoose);
  // A union of lists and records, as in `z.json()`.
  const kinds = schemasInside(part).map((member) => partOf(member).kind);
  return kinds.includes("array") && kinds.includes("record");
}

function schemasInside(part: Part): object[] {
  try {
    // These libraries call the function in each run, and keep no result. A pipe of Valibot has the kind of its first schema.
    if (part.kind === "lazy" && part.library !== "zod4" && part.stages === undefined)
      return part.inner().filter(isPart);
    const { fields, others } = partsInside(part.schema);
    return [...fields.map(([, field]) => field), ...others.filter((other) => !checksOf(part).includes(other))];
  } catch {
    // A getter has thrown. The validator calls it only for a value that has this part.
    return [];
  }
}

function checksOf({ definition }: Part): readonly object[] {
  return (definition["checks"] as object[] | undefined) ?? [];
}
