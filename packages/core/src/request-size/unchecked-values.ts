/*
 * A refinement or transform often parses a payload that its schema has left as `unknown`. That inner parse cannot be
 * watched, and makes an issue for each invalid item. So the requests of such a schema keep the default count of values.
 */
// Tested in test/integration/validation/request-values.test.ts.
import { definitionOf, describe, partsInside } from "../validators/schema-parts.ts";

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
      if (isCustom(part)) return true;
      const isPassedOn = levels === insideFunctions || hasFunction(part);
      if (isPassedOn && acceptsAnything(part)) return true;
      const next = isPassedOn ? insideFunctions : outsideFunctions;
      if (level >= maxLevels || next.size >= maxParts) continue;
      for (const inner of schemasInside(part)) if (!next.has(inner)) next.set(inner, level + 1);
    }
  }
  return false;
}

/** Zod 4 makes `z.instanceof` from `z.custom`, with a function of its own. */
function isCustom(part: object): boolean {
  const { kind, owner } = describe(part);
  return kind === "custom" && (owner["bag"] as Members | undefined)?.["Class"] === undefined;
}

/** Whether a function of the user gets the output of the parts inside a part. */
function hasFunction(part: object): boolean {
  const { pipe, effect, out, transform } = definitionOf(part) as Members;
  if (Array.isArray(pipe)) return pipe.some(({ type }: Members) => /check|transform|guard|_items?$/.test(String(type)));
  if (effect !== undefined) return (effect as Members)["type"] !== "preprocess";
  if (out !== undefined && (transform !== undefined || definitionOf(out)?.["type"] === "transform")) return true;
  return checksOf(part).some((check) => definitionOf(check)?.["check"] === "custom");
}

function acceptsAnything(part: object): boolean {
  const { kind, definition } = describe(part);
  return /^(?:unknown|any|loose_object)$/.test(kind) || definition["unknownKeys"] === "passthrough";
}

function schemasInside(part: object): object[] {
  try {
    const { fields, others } = partsInside(part);
    return [...fields.map(([, field]) => field), ...others.filter((other) => !checksOf(part).includes(other))];
  } catch {
    // A getter in a shape has thrown. The validator calls it only for a value that has this object.
    return [];
  }
}

function checksOf(part: object): readonly unknown[] {
  return (definitionOf(part)?.["checks"] as unknown[] | undefined) ?? [];
}
