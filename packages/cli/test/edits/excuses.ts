/** The changes that the search tolerates. Each applies to one field, and only while the check prints it. */
import { isDeepStrictEqual } from "node:util";
import { fallbackOf, type Library, type Type } from "./model.ts";
import type { History } from "./random-edits.ts";
import { comparable, entriesOf, type Transfer } from "./values.ts";
import type { Verdict } from "./verdict.ts";

/** A changed value, or a failed call. */
export interface Harm {
  /** The field that changed, or that the error names, such as `.lines[0].sku`. */
  readonly path: string | undefined;
  /** Undefined for a failed call. */
  readonly change: Transfer | undefined;
  readonly text: string;
}

/**
 * Returns the printed limit that covers a harm, if there is one.
 *
 * @param control what happens to the same value between equal versions
 */
export function excuseFor(
  harm: Harm,
  control: readonly Harm[],
  { library, part }: History,
  verdicts: readonly Verdict[],
): string | undefined {
  const { path, change, text } = harm;
  if (path === undefined) return undefined;
  const needsNoEdit = control.some(
    (other) =>
      other.path === path &&
      (other.change === undefined) === (change === undefined) &&
      isDeepStrictEqual(comparable(other.change?.got), comparable(change?.got)),
  );
  const unverified = verdicts.flatMap((verdict) => verdict.unverified).map((line) => unverifiedPath.exec(line)?.[1]);
  const applies = {
    ...(change && changeLimits(change, library)),
    "integers that the file's type cannot hold":
      needsNoEdit && /expected [a-z]+(?:32|64)\b.*, got (?:bigint|number) -?\d+(?![\de]|\.\d)/.test(text),
    "what is not verified":
      (change !== undefined || needsNoEdit) && unverified.some((field) => field !== undefined && isWithin(path, field)),
    // A reply that the new server cannot send to anybody is still the edit's fault.
    "values that do not arrive between equal versions either":
      needsNoEdit && (change !== undefined || part === "request"),
  };
  return Object.entries(applies).find(
    ([limit, covers]) => covers && verdicts.some(({ notJudged }) => notJudged.includes(limit)),
  )?.[0];
}

/** Finds `.lines[].sku` in `shop.Shop/find request.lines[].sku: text`. */
const unverifiedPath = /^\S+ [\w ]+(\S*): /;

/** Whether `path` is `field` or a part of its value, as within a `google.protobuf.Value`. */
function isWithin(path: string, field: string): boolean {
  const general = path.replaceAll(/\[.*?\]/g, "[]");
  return general === field || general.startsWith(`${field}.`) || general.startsWith(`${field}[`);
}

function changeLimits(
  { sent, got, written, read, isRequest, isUnwritten, presence }: Transfer,
  library: Library,
): Record<string, boolean> {
  const arrivedEmpty = written.kind === "wrapper" && written.form !== "either" && isEmpty(got);
  // A catch is the default of a request's new field. Under `nullable`, a snapshot does not show whether it applies.
  const mayCatch = presence === "nullable" || (isRequest && isUnwritten === true);
  return {
    "the code of refinements, transforms and computed defaults":
      [written, read].every(hasTransform) && typeof sent === "string" && typeof got === "string",
    "what a catch makes of an absent value": library === "zod" && sent === undefined && hasCatch(read) && mayCatch,
    "whether a struct's empty list or map arrives as absent or null":
      library !== "zod" && arrivedEmpty && isEmpty(sent),
  };
}

function hasTransform(type: Type): boolean {
  return type.kind === "leaf" && /trim|toLowerCase/.test(type.zod ?? "");
}

function hasCatch(type: Type): boolean {
  return type.kind === "enum"
    ? fallbackOf(type) !== undefined
    : type.kind === "leaf" && type.zod?.includes(".catch(") === true;
}

function isEmpty(collection: unknown): boolean {
  return Object.keys(entriesOf(collection ?? {})).length === 0;
}
