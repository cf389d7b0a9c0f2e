/*
 * Makes a schema of Zod or Valibot report to the meter of the request that it validates. The methods of its watched parts
 * (running-parts.ts) are wrapped until the validation ends.
 */
// Tested in test/integration/validation/request-values.test.ts and test/peers/validators/extended/large-requests.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { isSyncZod, lacksTransforms, promisesMet, type Validation } from "@pipit/codec/internal";
import { getOrInsert } from "../../support/get-or-insert.ts";
import { multipliesItself } from "./kept-copies.ts";
import { isWatchable } from "./running-parts.ts";
import type { HeapMeter } from "../../request-size/heap-meter.ts";
import type { RequestSize } from "../../request-size/measure-request.ts";
import { type Root, Watch } from "./watch.ts";
import { type WatchedPart, watchedPartOf, stepsPerRun } from "./watched-part.ts";
import { withWatch, wrap } from "./wrap-part.ts";

/** A request that cannot take more steps, as most cannot, is not watched. */
const maxUnwatchedSteps = 50_000;
/** Beyond these, a schema may be recursive, or endless. */
const [maxCountedLevels, maxCountedParts] = [12, 500];

interface MeasuredRoot extends Root {
  /** The most steps that the schema takes for each value or character of a request. Infinite if that is unknown. */
  readonly maxStepsPerValue: number;
  /** Whether the schema may have a function that makes further values of a string's characters. */
  readonly maySplitText: boolean;
}

const roots = /* @__PURE__ */ new WeakMap<StandardSchemaV1, MeasuredRoot | null>();

/** Returns what `run` returns, which must validate with `schema`. @throws the meter's refusal, or what `run` throws */
export function runWatched(
  schema: StandardSchemaV1,
  size: RequestSize,
  meter: HeapMeter,
  run: () => Validation,
): Validation {
  const root = getOrInsert(roots, schema, () => measuredRootOf(schema));
  if (root === null) return run();
  const maxValues = size.values + (root.maySplitText || size.hasBytes ? size.length : 0);
  if (!size.isLarge && root.maxStepsPerValue * maxValues <= maxUnwatchedSteps) {
    const before = promisesMet();
    const result = run();
    meter.promises += promisesMet() - before;
    return result;
  }
  root.part.hold(root);
  try {
    const result = withWatch(new Watch(root, size, meter), run);
    if (result instanceof Promise) return meter.outcomeOf(result);
    if (meter.refusal === undefined) return result;
  } catch (error) {
    if (meter.refusal === undefined) throw error;
  } finally {
    root.part.release();
  }
  throw meter.refusal;
}

function measuredRootOf(schema: StandardSchemaV1): MeasuredRoot | null {
  if (!isWatchable(schema)) return null;
  const part = watchedPartOf(schema);
  const isGuarded = part.is.library !== "valibot" && !isSyncZod(schema);
  const maxStepsPerValue = multipliesItself(schema) ? Infinity : stepsOfAllParts(part);
  return { part, isGuarded, wrap, maxStepsPerValue, maySplitText: !lacksTransforms(schema) };
}

/** The steps of one run of each part. Infinite for a recursive schema, and for one of Valibot whose promises must count. */
function stepsOfAllParts(root: WatchedPart): number {
  let steps = 0;
  let level = [root];
  try {
    for (let depth = 0; level.length > 0; depth++) {
      if (depth > maxCountedLevels || level.length > maxCountedParts) return Infinity;
      if (level.some(({ is }) => is.kind === "lazy" || is.definition["async"] === true)) return Infinity;
      for (const { inside } of level) steps += stepsPerRun + inside.steps;
      level = level.flatMap(({ inside }) => inside.ends);
    }
    return steps;
  } catch {
    // A getter in a shape has thrown. The validator calls it only for a value that has this object.
    return Infinity;
  }
}
