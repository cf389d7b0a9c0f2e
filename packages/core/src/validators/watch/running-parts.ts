/*
 * How the parts of a schema of Zod 4, Zod 3 or Valibot run, and which of them are watched: those through which a
 * request can make work repeat. Between two watched parts, the work is bounded by the size of the schema.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import {
  definitionOf,
  type MaybeZodSchema,
  type Members,
  memberValuesOf,
  nameOf,
  type Part,
  partOf,
} from "@pipit/codec/internal";
import { type Fields, isObject } from "../../support/objects.ts";

/** How a library runs a {@link Part}. */
export interface PartRun extends Pick<Part, "library" | "definition"> {
  /** The object that has the method which runs the part, and the name of that method. */
  readonly owner: Fields;
  readonly method: string;
  /** The library's own name for the type, such as `loose_object`, since what a run costs depends on its code. */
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
/** What a transform of Zod 4 counts more than another part, since it takes longer. */
const stepsPerTransform = 5;

const collectionKinds = /^(?:array|record|map|set|tuple|(?:tuple|object)_with_rest)$/;
const containerKinds = /^(?:array|record|map|set|lazy|intersection)$|tuple|object/;

/** Whether a schema is one of Zod or Valibot, and can be watched. */
export function isWatchable(schema: StandardSchemaV1): boolean {
  const { vendor } = schema["~standard"];
  return (vendor === "zod" || vendor === "valibot") && isPart(schema) && canWrap(describeRun(schema));
}

/** Whether watching a schema is not enough: with Zod 4.6, several large requests in a row can still fill a small heap. */
export function needsCount(schema: StandardSchemaV1): boolean {
  return !isWatchable(schema) || describeRun(schema).minor < 7;
}

/** Describes how a part runs, for which {@link isPart} holds. */
export function describeRun(part: object): PartRun {
  const { _zod } = part as MaybeZodSchema;
  const { library, definition } = partOf(soleMemberOf(part) ?? part);
  const kind = nameOf(definition);
  const catchall =
    definition["catchall"] === undefined ? undefined : nameOf(definitionOf(definition["catchall"] as object));
  const checksOtherKeys = catchall !== undefined && !["never", "unknown", "any"].includes(catchall);
  return {
    library,
    owner: (_zod ?? part) as Fields,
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
  const definition = definitionOf(part);
  const { _zod, _getCached } = part as MaybeZodSchema & { _getCached?: () => Members };
  // A pipe of Valibot has the members of its first schema too.
  if (Array.isArray(definition["pipe"])) return { fields: [], others: definition["pipe"].filter(isPart) };
  const shape = _getCached?.call(part)["shape"] ?? definition["shape"] ?? definition["entries"] ?? {};
  const others = memberValuesOf(definition);
  return {
    fields: Object.entries(shape as Members).filter((field): field is [string, object] => isPart(field[1])),
    others: [...new Set([...others, _zod?.innerType].filter(isPart))],
  };
}

/** Returns what a watched part runs. Call it only when the part runs, because a schema can be endless. */
export function regionInside(part: object): Region {
  const outer = describeRun(part);
  const { fields, others } = partsInside(soleMemberOf(part) ?? part);
  const inner = [...fields.map(([, field]) => field), ...others];
  const isWrapper = "pipe" in outer.definition;
  const isMember = (one: object): boolean =>
    outer.isCollection && !isWrapper && canWrap(describeRun(one)) && !needsNoStep(one, outer);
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
    const kind = nameOf(definitionOf(part));
    if (kind === "transform" && "_zod" in part) steps += stepsPerTransform;
    for (const [, field] of fields) add(field, kind);
    for (const other of others) add(other, kind);
    open.delete(part);
  }
  for (const part of parts) add(part, outerKind);
  return { steps, ends };
}

function isWatched(part: object): boolean {
  const description = describeRun(part);
  const { isContainer, definition, owner } = description;
  const isCompiled = (owner["bag"] as Members | undefined)?.["fallbackRun"] !== undefined;
  return (isContainer || definition["async"] === true || isCompiled) && canWrap(description);
}

function canWrap({ owner, method }: PartRun): boolean {
  return typeof owner[method] === "function" && !Object.isFrozen(owner);
}

/**
 * Whether a collection's member only tests a type, and something else ends the loop: a record's key is watched, and a list
 * stops at the first wrong type. A step would double the time for a list of numbers.
 */
function needsNoStep(member: object, { library, kind, definition, minor }: PartRun): boolean {
  const own = definitionOf(member);
  const hasChecks = own["check"] !== undefined || "pipe" in own || (own["checks"] as unknown[] | undefined)?.[0];
  if (hasChecks || !/^(?:string|number|bigint|boolean|unknown|any)$/.test(nameOf(own))) return false;
  if (kind === "record") return member !== (definition["keyType"] ?? definition["key"]);
  return kind === "array" && library !== "zod3" && minor >= 6 && definition["async"] !== true;
}

/** Zod 4's union of one member keeps the method that the member had at first, so the union is watched in its place. */
function soleMemberOf(part: object): object | undefined {
  const { type, options, discriminator } = (part as MaybeZodSchema)._zod?.def ?? {};
  const member = type === "union" && discriminator === undefined && options?.length === 1 ? options[0] : undefined;
  return member && (soleMemberOf(member) ?? member);
}

/** Whether a value is a schema or check of Zod, or a schema or action of Valibot. */
export function isPart(value: unknown): value is object {
  return (
    isObject(value) && ((value as MaybeZodSchema)._zod?.def !== undefined || "_parseSync" in value || "~run" in value)
  );
}
