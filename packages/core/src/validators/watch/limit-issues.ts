/*
 * Counts and cuts the issues of one Zod container. No verdict changes, because a container with an issue is invalid
 * anyway. Zod's `abortEarly` is not enough: it does not stop in a record, or at a failed check such as `.min(1)`.
 */
// Tested in packages/core/test/zod-issue-limit.test.ts.
import type { ZodIssue } from "@pipit/codec/internal";
import type { RequestSize } from "../../request-size/measure-request.ts";

const maxIssuesIfLarge = 500;
const maxIssuesIfSmall = 20_000;

/** The issues after which a container stops. Those that a union or a fallback has discarded do not count. */
export function maxIssuesOf({ isLarge }: RequestSize): number {
  return isLarge ? maxIssuesIfLarge : maxIssuesIfSmall;
}

/**
 * Drops the later issues of a function, such as that of `superRefine`, that adds one for each item of a large value. The
 * container's own issues are in the same list, and never reach this length before it stops.
 */
export function limitAddedIssues(issues: unknown[]): void {
  Object.defineProperty(issues, "push", { value: pushUnlessFull, configurable: true });
}

function pushUnlessFull(this: unknown[], ...added: unknown[]): number {
  return this.length < 3 * maxIssuesIfLarge ? Array.prototype.push.apply(this, added) : this.length;
}

/** This many keys of a path count as another issue. In a recursive schema, Zod 4.6 copies every path at every level. */
const keysPerIssue = 8;

/** The limit on the issues of one run of a container. */
export class IssueLimit {
  readonly issues: ZodIssue[];
  readonly #isSet: boolean;
  readonly #maxIssues: number;
  #counted = 0;
  #left: number;
  #rejectedKeys: string[] | undefined;

  /**
   * @param issues the list to which Zod adds the container's issues
   * @param type the kind of the container
   */
  constructor(issues: ZodIssue[], type: string, maxIssues: number) {
    this.issues = issues;
    this.#maxIssues = this.#left = maxIssues;
    // Only a set adds no key to the paths of its members' issues.
    this.#isSet = type === "set";
  }

  get isReached(): boolean {
    return this.#left <= 0;
  }

  /** Counts the new issues, and drops those beyond the limit. Returns whether the container must stop. */
  enforce(): boolean {
    const { issues } = this;
    while (this.#left > 0 && this.#counted < issues.length) {
      const issue = issues[this.#counted++] as ZodIssue;
      if (!this.#isSet && isRejectedKey(issue)) continue;
      this.#left -= weightOf(issue, this.#left);
      if (this.#left <= 0) issues[this.#counted++] = stopIssue();
    }
    if (this.#left > 0) return false;
    if (issues.length > this.#counted) issues.length = this.#counted;
    return true;
  }

  /**
   * Call this before each key and value of a record. Rejected keys cannot stop a record, because an intersection accepts those that
   * its other side knows. Beyond the limit they share one issue, which an intersection treats alike.
   */
  foldRejectedKey(): void {
    const { issues } = this;
    if (issues.length <= this.#maxIssues || !isRejectedKey(issues.at(-1) as ZodIssue)) return;
    const key = String(issues.pop()?.path?.[0]);
    if (this.#rejectedKeys === undefined) issues.push({ code: "unrecognized_keys", keys: (this.#rejectedKeys = []) });
    this.#rejectedKeys.push(key);
  }
}

/** Whether an issue says that a record's key schema has rejected one of the record's own keys. */
function isRejectedKey({ code, origin, path }: ZodIssue): boolean {
  return code === "invalid_key" && origin === "record" && path?.length === 1;
}

/** The last issue of a container that has stopped. It keeps refinements and transforms from getting unvalidated members. */
export function stopIssue(): ZodIssue {
  return { code: "custom", message: "Validation stopped after too many issues", path: [], continue: false };
}

/** Counts an issue with those that it holds, up to about `max`. Unions may share theirs, so the total can be exponential. */
function weightOf({ path, errors, issues }: ZodIssue, max: number): number {
  let weight = 1 + Math.floor((path?.length ?? 0) / keysPerIssue);
  for (const list of errors ?? [issues ?? []]) {
    for (const issue of list) {
      if (weight >= max) return weight;
      weight += weightOf(issue, max - weight);
    }
  }
  return weight;
}
