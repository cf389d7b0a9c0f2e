/*
 * The state of a running part. A refusal cannot be thrown through Zod 4, which would abandon promises whose rejection ends
 * the process, and before 4.7 keep the unfinished objects for good. So its parts fail, and its collections skip their members.
 */
// Tested in test/integration/validation/request-values.test.ts and test/peers/validators/extended/large-requests.test.ts.
import type { ZodPayload } from "@pipit/codec/internal";
import type { Fields } from "../../support/objects.ts";
import { IssueLimit, stopIssue } from "./limit-issues.ts";
import type { WatchedPart } from "./watched-part.ts";

/** The synchronous part of one run of a watched part. */
export interface Frame {
  readonly part: WatchedPart;
  readonly input: Fields;
  readonly outer: Frame | undefined;
  /** The number of the value's members if it has many, and else 0. */
  readonly members: number;
  readonly reservedBytes: number;
  /** How many regions were open before. */
  readonly openCount: number;
  /** The meter's promises less `promisesMet()`, which also counts those of Zod's parts that are not watched. */
  readonly promisesOffset: number;
  /** Whether a lazy schema has made new parts, which are garbage after this run. */
  hasNewParts: boolean;
  hasWaitingMember: boolean;
  /** The parts that have run inside without a frame, and whether one of them is running. */
  passes: number;
  isPassing: boolean;
  /** Set once a collection of Zod 4 skips its members. */
  isStopped: boolean;
  limit: IssueLimit | undefined;
}

/** Whether a part of Zod 4 is run by the loop of the collection in `frame`. A part that only forwards has the same input. */
export function isMemberOf(frame: Frame, input: object): boolean {
  return frame.part.is.isCollection && !frame.isPassing && frame.input !== input;
}

/** Whether a collection of Zod 4 has so many issues that it must stop. */
export function hasEnoughIssues(collection: Frame, maxIssues: number): boolean {
  const issues = issuesOf(collection);
  if (issues.length === 0) return false;
  const { kind } = collection.part.is;
  const limit = (collection.limit ??= new IssueLimit(issues, kind, maxIssues));
  if (kind === "record") limit.foldRejectedKey();
  return limit.enforce();
}

/** Returns the result of a part of Zod 4 that does not run inside `frame`. No function of the user gets its value. */
export function skip(frame: Frame | undefined, payload: ZodPayload): ZodPayload {
  if (frame !== undefined && isMemberOf(frame, payload)) {
    // A record goes on after any issue, so all further keys become one. Zod 4.7 drops this key, and then awaits no entry.
    const skipped = { value: frame.part.is.minor >= 7 ? "__proto__" : "", issues: [] };
    if (frame.isStopped) return skipped;
    frame.isStopped = true;
    if (frame.limit?.isReached !== true) issuesOf(frame).push(stopIssue());
    if (frame.part.is.kind === "record") return skipped;
  }
  payload.issues.push(stopIssue());
  return payload;
}

function issuesOf({ input }: Frame): ZodPayload["issues"] {
  return input["issues"] as ZodPayload["issues"];
}
