/** Compares the keywords of two JSON Schemas that restrict a value itself, rather than its children. */
import { isDeepStrictEqual } from "node:util";
import type { ValidatorSchema } from "@pipit/core/internal";
import { breaking, type Finding, notJudged, readerOf, type Writer } from "./finding.ts";
import { referencesIn } from "./references.ts";

const knownKeywords: ReadonlySet<string> = new Set(
  [
    ["type", "const", "default", "$defs", "x-opaque", "x-computed-default"],
    ["properties", "required", "additionalProperties", "propertyNames", "prefixItems", "items"],
    ["minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum", "multipleOf"],
    ["minLength", "maxLength", "minItems", "maxItems", "format", "pattern", "x-formats"],
  ].flat(),
);

/** Finds the rules of `read` that a value of `written` may violate. Both are results of `casesOf`. */
export function compareRules(written: ValidatorSchema, read: ValidatorSchema, path: string, writer: Writer): Finding[] {
  const unmet = [
    ...unmetBounds(written, read, writer),
    ...unmetFormats(written, read).map((format) => `${format}, ${writer} does not`),
  ];
  const found = unmet.map((rule) => breaking(path, `${readerOf(writer)} requires ${rule}`));
  // Zod derives these keywords from its formats, and rewrites their patterns between releases.
  const derived =
    "x-formats" in written || "x-formats" in read ? ["pattern", "allOf", "contentEncoding", "x-hostname"] : [];
  for (const keyword of Object.keys({ ...written, ...read })) {
    const isSame = isDeepStrictEqual(written[keyword], read[keyword]);
    if (derived.includes(keyword)) {
      if (!isSame && keyword in read && unmet.length === 0)
        found.push(notJudged(path, "a changed pattern of a format"));
    } else if (!knownKeywords.has(keyword)) {
      if (!isSame) found.push(breaking(path, `the keyword "${keyword}" changed, with unknown effect`));
      else if (referencesIn(read[keyword]).length > 0) found.push(notJudged(path, `a reference within "${keyword}"`));
    }
  }
  return found;
}

type Bound = number | bigint;

/** Returns texts such as `maxLength 20, client allows 50`. */
function unmetBounds(written: ValidatorSchema, read: ValidatorSchema, writer: Writer): string[] {
  const bound = (keyword: string, otherwise: number): Bound => boundOf(written, keyword) ?? otherwise;
  const min = bound("minimum", -Infinity);
  const above = bound("exclusiveMinimum", -Infinity);
  const max = bound("maximum", Infinity);
  const below = bound("exclusiveMaximum", Infinity);
  const isInteger = written.type === "integer";
  const holds: Readonly<Record<string, (limit: Bound) => boolean>> = {
    minimum: (limit) => min >= limit || (isInteger ? Math.floor(Number(above)) + 1 : above) >= limit,
    maximum: (limit) => max <= limit || (isInteger ? Math.ceil(Number(below)) - 1 : below) <= limit,
    exclusiveMinimum: (limit) => min > limit || above >= limit,
    exclusiveMaximum: (limit) => max < limit || below <= limit,
    multipleOf: (divisor) => Number.isInteger(Number(written["const"] ?? written["multipleOf"]) / Number(divisor)),
    minLength: (limit) => bound("minLength", 0) >= limit,
    maxLength: (limit) => bound("maxLength", Infinity) <= limit,
    minItems: (limit) => bound("minItems", 0) >= limit,
    maxItems: (limit) => bound("maxItems", Infinity) <= limit,
  };
  return Object.entries(holds).flatMap(([keyword, isMet]) => {
    const limit = boundOf(read, keyword);
    if (limit === undefined || isMet(limit)) return [];
    const own = boundOf(written, keyword);
    return [`${keyword} ${limit}, ${writer} ${own === undefined ? "does not" : `allows ${own}`}`];
  });
}

function boundOf(schema: ValidatorSchema, keyword: string): Bound | undefined {
  const value = schema[keyword];
  return typeof value === "string" ? BigInt(value) : typeof value === "number" ? value : undefined;
}

function unmetFormats(written: ValidatorSchema, read: ValidatorSchema): string[] {
  const formats = read["x-formats"];
  if (formats !== undefined) {
    return formats
      .filter((format) => written["x-formats"]?.includes(format) !== true)
      .map((format) => `format ${format}`);
  }
  return ["format", "pattern"]
    .filter((keyword) => keyword in read && read[keyword] !== written[keyword])
    .map((keyword) => `${keyword} ${String(read[keyword])}`);
}
