/* Follows one run of a schema: counts the steps and promises of its parts, and holds the parts that may run next. */
// Tested in test/integration/validation/request-values.test.ts and test/peers/validators/extended/large-requests.test.ts.
import { promisesMet, type ZodPayload } from "@pipit/codec/internal";
import type { Fields } from "../../support/objects.ts";
import { stepsPerIssue } from "./running-parts.ts";
import { type Frame, hasEnoughIssues, isMemberOf } from "./frame.ts";
import type { HeapMeter } from "../../request-size/heap-meter.ts";
import { IssueLimit, limitAddedIssues, maxIssuesOf } from "./limit-issues.ts";
import type { RequestSize } from "../../request-size/measure-request.ts";
import { bytesPerMember, bytesToAwait, stepsForKeys } from "./member-costs.ts";
import { type Context, type Inside, type WatchedPart, stepsPerRun, type Wrapping } from "./watched-part.ts";

/** The first members of a collection need no limit on their issues. Frames would add half to the time of a small record. */
const maxPasses = 64;

/** A whole schema that is watched. */
export interface Root extends Wrapping {
  readonly part: WatchedPart;
}

/** One run of a schema on a request. */
export class Watch {
  readonly size: RequestSize;
  readonly meter: HeapMeter;
  /** The innermost running part. */
  frame: Frame | undefined;
  readonly #root: Root;
  readonly #opened: Inside[] = [];
  #pending = 0;
  /** Shared by all promises, since a closure for each would add a tenth to their memory. */
  #listeners: readonly [(result: unknown) => unknown, (error: unknown) => unknown] | undefined;

  constructor(root: Root, size: RequestSize, meter: HeapMeter) {
    this.#root = root;
    this.size = size;
    this.meter = meter;
  }

  /** Whether a part that has no watch in its context is this run's schema, and not a parse inside a refinement. */
  startsWith(part: WatchedPart): boolean {
    return part === this.#root.part && this.frame === undefined;
  }

  /** Returns the context for this run. A function of the user may add an issue for each item, so issues count too. */
  addTo(context: Context): Context {
    const { library } = this.#root.part.is;
    if (library === "zod3") {
      const issues = context.issues as unknown[];
      const push = (issue: unknown): number => {
        this.meter.countKept();
        this.#stepOrThrow(1);
        return Array.prototype.push.call(issues, issue);
      };
      if (this.size.isLarge) Object.defineProperty(issues, "push", { value: push });
      return Object.assign(context, { watch: this });
    }
    // Each run of Zod has a context of its own, whereas Valibot's is its global configuration.
    if (library === "zod4") return ((context.watch = this), context);
    if (!this.size.isLarge) return { ...context, watch: this };
    // Valibot reads `abortPipeEarly` for each issue.
    const get = (): boolean => (this.#stepOrThrow(stepsPerIssue), true);
    const config = { ...context, watch: this, abortEarly: true };
    return Object.defineProperty(config, "abortPipeEarly", { get, enumerable: true, configurable: true });
  }

  open(inside: Inside): void {
    if (inside.openedBy === this) return;
    inside.openedBy = this;
    this.#opened.push(inside);
    for (const part of inside.ends) part.hold(this.#root);
  }

  /** Lets a part of Zod 4 that is no container run without a frame, if only a few have done so in its caller. */
  passes({ inside }: WatchedPart, caller: Frame): boolean {
    if (caller.passes++ >= maxPasses || !this.meter.step(stepsPerRun + inside.steps)) return false;
    this.open(inside);
    return true;
  }

  /**
   * Begins the run of a part. Returns undefined if a part of Zod 4 must be skipped.
   *
   * @throws the meter's refusal, for the other libraries
   */
  enter(part: WatchedPart, input: Fields, context: Context): Frame | undefined {
    const { frame: outer, meter } = this;
    const { is, inside } = part;
    const isZod4 = is.library === "zod4";
    if (outer === undefined) meter.resume();
    else if (isZod4 && isMemberOf(outer, input) && hasEnoughIssues(outer, maxIssuesOf(this.size))) return undefined;
    const value = is.library === "zod3" ? input["data"] : input["value"];
    const bulk = typeof value === "object" ? this.size.bulkOf(value) : undefined;
    let steps = stepsPerRun + inside.steps + (is.isCollection && Array.isArray(value) ? value.length : 0);
    let reservedBytes = 0;
    if (bulk !== undefined) {
      reservedBytes = bulk.members * bytesPerMember(is, value, context);
      steps += stepsForKeys(is, value, bulk);
      if (isZod4 && this.size.isLarge) limitAddedIssues(input["issues"] as unknown[]);
    }
    meter.reservedBytes += reservedBytes;
    if (!isZod4) this.#stepOrThrow(steps);
    else if (!meter.step(steps)) return undefined;
    const openCount = this.#opened.length;
    this.open(inside);
    return (this.frame = {
      part,
      input,
      outer,
      members: bulk?.members ?? 0,
      reservedBytes,
      openCount,
      promisesOffset: meter.promises - promisesMet(),
      hasNewParts: false,
      hasWaitingMember: false,
      passes: 0,
      isPassing: false,
      isStopped: false,
      limit: undefined,
    });
  }

  /** Ends the synchronous part of a run, and returns the result to pass on. `result` is undefined if the part threw. */
  leave(frame: Frame, result: unknown): unknown {
    const { meter } = this;
    const { outer } = frame;
    this.frame = outer;
    meter.reservedBytes -= frame.reservedBytes;
    if (result instanceof Promise) return this.wait(frame.part, outer, result, frame.promisesOffset + promisesMet());
    if (frame.hasNewParts) this.#close(frame.openCount);
    if (outer === undefined && this.#pending === 0) this.#close(0);
    if (result !== undefined && frame.part.is.library === "zod4") {
      frame.limit?.enforce();
      this.#cutIssues(result as ZodPayload);
    }
    return result;
  }

  /** A recursive schema gathers the issues of all its levels, and need not have a collection. */
  #cutIssues({ issues }: ZodPayload): void {
    if (issues.length === 0) return;
    this.meter.step(stepsPerIssue + issues.length);
    const max = maxIssuesOf(this.size);
    if (issues.length > max + 1) new IssueLimit(issues, "lazy", max).enforce();
  }

  /**
   * Counts the promise of a part, and returns the one to pass on.
   *
   * @param minPromises what the meter's count of promises must reach, with those inside the part
   */
  wait(part: WatchedPart, outer: Frame | undefined, promise: Promise<unknown>, minPromises: number): Promise<unknown> {
    const { meter } = this;
    meter.promises = Math.max(meter.promises + 1, minPromises);
    meter.wait();
    this.#pending++;
    const isZod4 = part.is.library === "zod4";
    if (isZod4 && outer !== undefined && !outer.hasWaitingMember && /^(?:record|map|set)$/.test(outer.part.is.kind)) {
      // After one promise, these collections await all further members.
      outer.hasWaitingMember = true;
      meter.reservedBytes += outer.members * bytesToAwait;
    }
    const [onResult, onError] = (this.#listeners ??= [
      (result) => this.#settle(result),
      (error) => this.#settleWithError(error),
    ]);
    const derived = promise.then(onResult, onError);
    // The derived promise settles later, which can change the order of the keys in Zod 4's output.
    if (isZod4) return promise;
    derived.catch(ignore);
    return derived;
  }

  #settle(result: unknown): unknown {
    const { meter } = this;
    meter.resume();
    meter.step(stepsPerRun);
    if (result !== undefined && this.#root.part.is.library === "zod4") this.#cutIssues(result as ZodPayload);
    if (--this.#pending === 0) this.#close(0);
    meter.settle();
    return meter.refusal === undefined ? result : failedResult();
  }

  /** A refusal that is thrown makes a validator abandon promises which it has derived from these. So none rejects after it. */
  #settleWithError(error: unknown): unknown {
    const result = this.#settle(undefined);
    if (this.meter.refusal === undefined && this.#root.part.is.library !== "zod4") throw error;
    return result;
  }

  /** Closes all regions but the first `count`. */
  #close(count: number): void {
    while (this.#opened.length > count) {
      const inside = this.#opened.pop() as Inside;
      inside.openedBy = undefined;
      for (const part of inside.ends) part.release();
    }
  }

  #stepOrThrow(count: number): void {
    if (!this.meter.step(count)) throw this.meter.refusal as Error;
  }
}

function ignore(): void {}

/** What Zod 3 and Valibot both take for the result of a part that has failed. */
function failedResult(): object {
  return { status: "aborted", typed: false, issues: [{ message: "Stopped" }] };
}
