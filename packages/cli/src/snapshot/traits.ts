/** Describes two versions of a message path by path, in the same terms for a codec and for a validator. */
import type { Schema } from "@pipit/codec";
import { unknownKey } from "@pipit/codec/internal";
import type { ValidatorSchema } from "@pipit/core/internal";
import { codecGraph, type PairedParts, pairedParts, validatorGraph } from "./paired-parts.ts";
import { without } from "./risks.ts";
import type { MessageSnapshot } from "./snapshot.ts";
import { isUndescribed } from "./undescribed.ts";
import { isAny, namesOf } from "./validator-cases.ts";

/** What a codec or a validator declares at one path. All cases of a union count. */
interface Traits {
  readonly types: readonly string[];
  /** The values of an enum, or the tags of a union, as JSON. */
  readonly values: readonly string[];
  /** Whether each field is optional, by its name. */
  readonly fields: ReadonlyMap<string, boolean>;
  /** Limits such as `maxLength`, by their keyword. */
  readonly bounds: Readonly<Record<string, string>>;
}

/** A path that both versions of a message have. */
export interface PairedTraits {
  readonly path: string;
  readonly old: Traits;
  readonly now: Traits;
}

/** Lists the paths that both versions have. Empty if only one has a codec, or if one is not described. */
export function pairedTraits(old: MessageSnapshot, now: MessageSnapshot, root: string): PairedTraits[] {
  const describe = <Part>(pairs: PairedParts<Part>[], traitsOf: (parts: readonly Part[]) => Traits): PairedTraits[] =>
    pairs.flatMap(({ path, parts: [before, after] }) =>
      before.length === 0 || after.length === 0 ? [] : { path, old: traitsOf(before), now: traitsOf(after) },
    );
  if (old.codec !== undefined && now.codec !== undefined)
    return describe(pairedParts(codecGraph(old.codec), codecGraph(now.codec), root), traitsOfCodec);
  if (old.codec !== now.codec || isUndescribed(old) || isUndescribed(now)) return [];
  const [before, after] = [validatorGraph(old.validator ?? {}), validatorGraph(now.validator ?? {})];
  return describe(pairedParts(before, after, root), traitsOfValidator);
}

const boundKeywords: readonly string[] = [
  "minimum",
  "exclusiveMinimum",
  "maximum",
  "exclusiveMaximum",
  "multipleOf",
  "minLength",
  "maxLength",
  "minItems",
  "maxItems",
];

function traitsOfValidator(parts: readonly ValidatorSchema[]): Traits {
  const bounds = boundKeywords
    .map((keyword) => [keyword, distinct(parts.flatMap((part) => asJson(part[keyword]))).join(" or ")] as const)
    .filter(([, limits]) => limits !== "");
  return {
    types: distinct(parts.flatMap(typesOfValidator)),
    values: distinct(parts.flatMap((part) => (part.enum ?? [part["const"]]).flatMap(asJson))),
    fields: new Map(parts.flatMap((part) => namesOf(part).map((name) => [name, !part.required?.includes(name)]))),
    bounds: Object.fromEntries(bounds),
  };
}

/** Names the types of one part, such as `integer` or `uuid string`. A union or a reference has none of its own. */
function typesOfValidator(part: ValidatorSchema): string[] {
  if (part.enum !== undefined || "const" in part) return ["enum"];
  if (part.type === undefined) return isAny(part) ? ["any value"] : [];
  const format = part["format"];
  return [part.type]
    .flat()
    .map((type) => (type === "string" && typeof format === "string" ? `${format} string` : type));
}

function traitsOfCodec(parts: readonly Schema[]): Traits {
  const composites = parts.filter((part) => typeof part !== "string");
  const types = parts.map((part) => (typeof part === "string" ? part : part.type === "nullable" ? "null" : part.type));
  const values = composites.flatMap((part) =>
    part.type === "union" ? part.of.map(({ tag }) => tag) : part.type === "enumeration" ? part.of : [],
  );
  const fields = composites.flatMap((part) => (part.type === "struct" ? part.fields : []));
  return {
    types: distinct(without(types, ["ref"])),
    values: values.flatMap(asJson),
    fields: new Map(fields.filter(({ name }) => name !== unknownKey).map(({ name, optional }) => [name, !!optional])),
    bounds: {},
  };
}

function asJson(value: unknown): string[] {
  return value === undefined ? [] : [JSON.stringify(value)];
}

function distinct(names: readonly string[]): string[] {
  return [...new Set(names)];
}
