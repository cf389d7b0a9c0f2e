/*
 * What the parts of a schema of Zod 4, Zod 3 or Valibot are, and which of them are watched: those through which a
 * request can make work repeat. Between two watched parts, the work is bounded by the size of the schema.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import type { MaybeZodSchema } from "@pipit/codec/internal";

type Members = Record<string, unknown>;

/** A part of a schema, in the same terms for each library. */
export interface PartDescription {
  readonly library: "zod4" | "zod3" | "valibot";
  /** The object that has the method which runs the part, and the name of that method. */
  readonly owner: Members;
  readonly method: string;
  readonly definition: Members;
  /** Such as `array` or `lazy`, in lower case. */
  readonly kind: string;
  /** The minor version of Zod 4, and infinite for the other libraries. */
  readonly minor: number;
  /** Whether the part is lazy, or has fields or members. */
  readonly isContainer: boolean;
  /** Whether the part runs another for each item or key of its value. */
  readonly isCollection: boolean;
  /** Whether the part lists all keys of any object, even those of a typed array. */
  readonly listsKeys: boolean;
}

/** The parts that one run of a part reaches before any watched part. */
export interface Region {
  /** The steps that these parts count. */
  readonly steps: number;
  /** The watched parts at which the region ends, once for each place where they are used. */
  readonly ends: readonly object[];
}

/** What a member of a union counts, since it makes an issue if it fails. */
export const stepsPerIssue = 8;

const collectionKinds = /^(?:array|record|map|set|tuple|(?:tuple|object)_with_rest)$/;
const containerKinds = /^(?:array|record|map|set|lazy|intersection)$|tuple|object/;
/** The members of a definition that are not read, since that would call a function of the user, or copy a default. */
const valueNames: readonly string[] = ["defaultValue", "catchValue", "default", "fallback", "~standard"];

/** Whether a schema is one of Zod or Valibot, and can be watched. */
export function isWatchable(schema: StandardSchemaV1): boolean {
  const { vendor } = schema["~standard"];
  return (vendor === "zod" || vendor === "valibot") && definitionOf(schema) !== undefined && canWrap(describe(schema));
}

/** Whether watching a schema is not enough: with Zod 4.6, several large requests in a row can still fill a small heap. */
export function needsCount(schema: StandardSchemaV1): boolean {
  return !isWatchable(schema) || describe(schema).minor < 7;
}

/** The definition of a part. Undefined for any other value. */
export function definitionOf(part: unknown): Members | undefined {
  if (typeof part !== "object" || part === null) return undefined;
  const { _zod, _def } = part as MaybeZodSchema;
  return _zod?.def ?? ("_parseSync" in part ? _def : "~run" in part ? part : undefined);
}

/** Describes a part for which {@link definitionOf} has a result. */
export function describe(part: object): PartDescription {
  const { _zod } = part as MaybeZodSchema;
  const library = _zod !== undefined ? "zod4" : "~run" in part ? "valibot" : "zod3";
  const definition = definitionOf(soleMemberOf(part) ?? part) as Members;
  const kind = kindOf(definition);
  const catchall =
    definition["catchall"] === undefined ? undefined : kindOf(definitionOf(definition["catchall"]) ?? {});
  const checksOtherKeys = catchall !== undefined && !["never", "unknown", "any"].includes(catchall);
  return {
    library,
    owner: (_zod ?? part) as Members,
    method: library === "zod4" ? "run" : library === "zod3" ? "_parse" : "~run",
    definition,
    kind,
    minor: _zod?.version?.major === 4 ? _zod.version.minor : Infinity,
    isContainer: containerKinds.test(kind),
    isCollection: checksOtherKeys || collectionKinds.test(kind),
    listsKeys:
      library === "zod4"
        ? catchall !== undefined
        : /record|_object|object_/.test(kind) || checksOtherKeys || (definition["unknownKeys"] ?? "strip") !== "strip",
  };
}

/** The parts directly inside a part, the fields with their names. Makes those that Zod makes on demand, and keeps. */
export function partsInside(part: object): { readonly fields: [string, object][]; readonly others: object[] } {
  const definition = definitionOf(part) as Members;
  const { _zod, _getCached } = part as MaybeZodSchema & { _getCached?: () => Members };
  // A pipe of Valibot has the members of its first schema too.
  if (Array.isArray(definition["pipe"])) return { fields: [], others: definition["pipe"].filter(isPart) };
  const shape = _getCached?.call(part)["shape"] ?? definition["shape"] ?? definition["entries"] ?? {};
  const others = Object.keys(definition).flatMap((name) => (valueNames.includes(name) ? [] : definition[name]));
  return {
    fields: Object.entries(shape as Members).filter((field): field is [string, object] => isPart(field[1])),
    others: [...new Set([...others, _zod?.innerType].filter(isPart))],
  };
}

/** Returns what a watched part runs. Call it only when the part runs, because a schema can be endless. */
export function regionInside(part: object): Region {
  const outer = describe(part);
  const { fields, others } = partsInside(soleMemberOf(part) ?? part);
  const inner = [...fields.map(([, field]) => field), ...others];
  const isWrapper = "pipe" in outer.definition;
  const isMember = (one: object): boolean =>
    outer.isCollection && !isWrapper && canWrap(describe(one)) && !needsNoStep(one, outer);
  const region = regionOf(
    inner.filter((one) => !isMember(one)),
    outer.kind,
  );
  return { steps: region.steps, ends: [...region.ends, ...inner.filter(isMember)] };
}

/**
 * Returns the region that begins with some parts.
 *
 * @param outerKind the kind of the part around them
 */
export function regionOf(parts: readonly object[], outerKind: string): Region {
  const ends: object[] = [];
  const open = new Set<object>();
  let steps = 0;
  function add(part: object, parentKind: string): void {
    if (isWatched(part)) {
      ends.push(part);
      return;
    }
    steps += parentKind === "union" ? stepsPerIssue : 1;
    // Only frozen parts can form a cycle here.
    if (open.has(part)) return;
    open.add(part);
    const { fields, others } = partsInside(part);
    const kind = kindOf(definitionOf(part) as Members);
    for (const [, field] of fields) add(field, kind);
    for (const other of others) add(other, kind);
    open.delete(part);
  }
  for (const part of parts) add(part, outerKind);
  return { steps, ends };
}

function isWatched(part: object): boolean {
  const description = describe(part);
  const { isContainer, definition, owner } = description;
  const isCompiled = (owner["bag"] as Members | undefined)?.["fallbackRun"] !== undefined;
  return (isContainer || definition["async"] === true || isCompiled) && canWrap(description);
}

function canWrap({ owner, method }: PartDescription): boolean {
  return typeof owner[method] === "function" && !Object.isFrozen(owner);
}

/**
 * Whether a collection's member only tests a type, and something else ends the loop: a record's key is watched, and a list
 * stops at the first wrong type. A step would double the time for a list of numbers.
 */
function needsNoStep(member: object, { library, kind, definition, minor }: PartDescription): boolean {
  const own = definitionOf(member) as Members;
  const hasChecks = own["check"] !== undefined || "pipe" in own || (own["checks"] as unknown[] | undefined)?.[0];
  if (hasChecks || !/^(?:string|number|bigint|boolean|unknown|any)$/.test(kindOf(own))) return false;
  if (kind === "record") return member !== (definition["keyType"] ?? definition["key"]);
  return kind === "array" && library !== "zod3" && minor >= 6 && definition["async"] !== true;
}

/** Zod 4's union of one member keeps the method that the member had at first, so the union is watched in its place. */
function soleMemberOf(part: object): object | undefined {
  const { type, options, discriminator } = (part as MaybeZodSchema)._zod?.def ?? {};
  const member = type === "union" && discriminator === undefined && options?.length === 1 ? options[0] : undefined;
  return member && (soleMemberOf(member) ?? member);
}

function kindOf({ typeName, type }: Members): string {
  return typeof typeName === "string" ? typeName.slice("Zod".length).toLowerCase() : String(type);
}

/** Whether a value is a part of a schema. */
export function isPart(value: unknown): value is object {
  return definitionOf(value) !== undefined;
}
