/*
 * A refinement or transform often parses a payload that its schema has left open, as `unknown` does. That inner parse cannot be
 * watched, and makes an issue for each invalid item. So the requests of such a schema keep the default count of values.
 */
// Tested in test/integration/validation/request-values.test.ts.
import { definitionOf, describe, isPart, partsInside } from "../validators/schema-parts.ts";

type Members = Record<string, unknown>;

/** A getter can make new parts without end. */
const [maxLevels, maxParts] = [32, 10_000];

/** Whether a schema of Zod or Valibot gives a function of the user a value that may be anything. */
export function passesUncheckedValues(schema: object): boolean {
  /** The level of each part. A part can be in both maps. */
  const outsideFunctions = new Map([[schema, 0]]);
  const insideFunctions = new Map<object, number>();
  for (const levels of [outsideFunctions, insideFunctions]) {
    for (const [part, level] of levels) {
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
function getsRawInput(part: object): boolean {
  const { kind, owner, definition } = describe(part);
  // Zod 4 makes `z.instanceof` from `z.custom`, with a function of its own.
  if (kind === "custom") return (owner["bag"] as Members | undefined)?.["Class"] === undefined;
  if (kind === "lazy") return definition["async"] === true || (definition["getter"] as () => object).length > 0;
  const { in: first, effect } = definition as { readonly in?: object; readonly effect?: Members };
  return definitionOf(first)?.["type"] === "transform" || effect?.["type"] === "preprocess";
}

/** Whether a function of the user gets the output of the parts inside a part. */
function hasFunction(part: object): boolean {
  const { pipe, effect, out, transform } = definitionOf(part) as Members;
  if (Array.isArray(pipe)) return pipe.some(({ type }: Members) => /check|transform|guard|_items?$/.test(String(type)));
  if (effect !== undefined) return true;
  if (out !== undefined && (transform !== undefined || definitionOf(out)?.["type"] === "transform")) return true;
  return checksOf(part).some((check) => definitionOf(check)?.["check"] === "custom");
}

function acceptsAnything(part: object): boolean {
  const { kind, definition } = describe(part);
  if (kind === "union") {
    // A union of lists and records, as in `z.json()`.
    const kinds = schemasInside(part).map((member) => describe(member).kind);
    return kinds.includes("array") && kinds.includes("record");
  }
  return /^(?:unknown|any|loose_object)$/.test(kind) || definition["unknownKeys"] === "passthrough";
}

function schemasInside(part: object): object[] {
  try {
    const { kind, library, definition } = describe(part);
    // These libraries call the function in each run, and keep no result. A pipe of Valibot has the kind of its first schema.
    if (kind === "lazy" && library !== "zod4" && !("pipe" in definition))
      return [(definition["getter"] as () => unknown)()].filter(isPart);
    const { fields, others } = partsInside(part);
    return [...fields.map(([, field]) => field), ...others.filter((other) => !checksOf(part).includes(other))];
  } catch {
    // A getter has thrown. The validator calls it only for a value that has this part.
    return [];
  }
}

function checksOf(part: object): readonly unknown[] {
  return (definitionOf(part)?.["checks"] as unknown[] | undefined) ?? [];
}
