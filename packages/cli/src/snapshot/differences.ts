/** Lists what differs between two versions of a method, in the terms of its author. It judges nothing. */
import type { Schema } from "@pipit/codec";
import { fieldSegment, unknownKey } from "@pipit/codec/internal";
import type { ValidatorSchema } from "@pipit/core/internal";
import type { Writer } from "./finding.ts";
import { codecGraph, type PairedParts, pairedParts, validatorGraph } from "./paired-parts.ts";
import { without } from "./risks.ts";
import { type MessageSnapshot, messagesOf, type MethodSnapshot } from "./snapshot.ts";
import { isUndescribed } from "./undescribed.ts";
import { isAny, namesOf } from "./validator-cases.ts";

/** One edit of a message, at a path such as `shop.Shop/find request.name`. */
export type Difference = { readonly path: string } & (
  | { readonly type: "new field"; readonly isOptional: boolean }
  | { readonly type: "new values"; readonly values: readonly string[] }
  /** `isMismatch` says that the writer may send a type that the reader does not declare. */
  | { readonly type: "other type"; readonly text: string; readonly isMismatch: boolean }
  | { readonly type: "other rule"; readonly text: string }
);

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

export function differencesOf(name: string, old: MethodSnapshot, now: MethodSnapshot): Difference[] {
  const oldMessages = messagesOf({ [name]: old });
  return [...messagesOf({ [name]: now })].flatMap(([root, message]) => {
    const before = oldMessages.get(root);
    const writer = root === `${name} request` ? "client" : "server";
    return before === undefined ? [] : messageDifferences(before, message, root, writer);
  });
}

function messageDifferences(old: MessageSnapshot, now: MessageSnapshot, root: string, writer: Writer): Difference[] {
  const compare = <Part>(pairs: PairedParts<Part>[], traitsOf: (parts: readonly Part[]) => Traits): Difference[] =>
    pairs.flatMap(({ path, parts: [before, after] }) =>
      before.length === 0 || after.length === 0 ? [] : compareTraits(traitsOf(before), traitsOf(after), path, writer),
    );
  if (old.codec !== undefined && now.codec !== undefined)
    return compare(pairedParts(codecGraph(old.codec), codecGraph(now.codec), root), traitsOfCodec);
  if (old.codec !== now.codec || isUndescribed(old) || isUndescribed(now)) return [];
  const [before, after] = [validatorGraph(old.validator ?? {}), validatorGraph(now.validator ?? {})];
  return compare(pairedParts(before, after, root), traitsOfValidator);
}

function compareTraits(old: Traits, now: Traits, path: string, writer: Writer): Difference[] {
  const found: Difference[] = [];
  if (without(old.types, now.types).length + without(now.types, old.types).length > 0) {
    const [written, read] = writer === "client" ? [old.types, now.types] : [now.types, old.types];
    const declared = read.includes("number") ? [...read, "integer"] : read;
    const text = `the type changed from ${old.types.join(" or ")} to ${now.types.join(" or ")}`;
    found.push({ type: "other type", path, text, isMismatch: without(written, declared).length > 0 });
  } else {
    const [added, removed] = [without(now.values, old.values), without(old.values, now.values)];
    if (added.length > 0) found.push({ type: "new values", path, values: added });
    if (removed.length > 0) found.push({ type: "other rule", path, text: `no longer has ${removed.join(", ")}` });
    for (const keyword of Object.keys({ ...old.bounds, ...now.bounds })) {
      const [before, after] = [old.bounds[keyword] ?? "none", now.bounds[keyword] ?? "none"];
      if (before !== after)
        found.push({ type: "other rule", path, text: `${keyword} was ${before}, and is now ${after}` });
    }
  }
  for (const [name, isOptional] of now.fields) {
    const field = path + fieldSegment(name);
    if (!old.fields.has(name)) found.push({ type: "new field", path: field, isOptional });
    else if (old.fields.get(name) !== isOptional)
      found.push({ type: "other rule", path: field, text: `is now ${isOptional ? "optional" : "required"}` });
  }
  return found;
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
