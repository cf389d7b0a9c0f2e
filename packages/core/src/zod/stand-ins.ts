/*
 * The stand-ins of a bounded copy (bounded-copy.ts). Each inherits everything from the real schema except the function
 * that runs it, which lets Pipit act between two steps of Zod's own loops.
 */
import { skipGuard, type ZodInternals, type ZodPayload, type ZodSchema } from "@pipit/codec/internal";
import { hasManyValues } from "./has-many-values.ts";
import { mergeOutputs, withdrawKeys } from "./join-sides.ts";
import { IssueLimit, maxIssues } from "./limit-issues.ts";

type Run = ZodInternals["run"];
type Result = ReturnType<Run>;

/** The minor version of Zod 4 that has made a schema. Infinite for any other Zod. */
export function minorOf({ version }: ZodInternals): number {
  return version?.major === 4 ? version.minor : Number.POSITIVE_INFINITY;
}

/** The schema for which a stand-in acts. */
export interface Target {
  readonly schema: ZodSchema;
  /** Returns the schema's bounded copy. It is called only when a value needs it, because a schema can be endless. */
  copy(isAsync: boolean): ZodInternals;
}

/** The state of one run of a collection or intersection. */
interface Frame {
  readonly payload: ZodPayload;
  limit: IssueLimit | undefined;
  /** The result of an intersection's left side. */
  left: Result | undefined;
}

/** The innermost running collection or intersection. Zod starts all its members before it returns. */
let current: Frame | undefined;

/** Returns the `parse` for a collection or intersection that has stand-ins. It gives each run a frame. */
export function inFrames(internals: ZodInternals): Run {
  const { type } = internals.def;
  return (payload, context) => {
    const outer = current;
    current = { payload, limit: undefined, left: undefined };
    try {
      return cutIssues(internals.parse(payload, context), type);
    } finally {
      current = outer;
    }
  };
}

/**
 * Skips the keys and members of a collection that has enough issues.
 *
 * @param type the kind of the collection
 * @param option the option of its definition that holds the target
 * @param minor the minor version of the collection's Zod, which may differ from the target's
 */
export function member(target: Target, type: string, option: string, minor: number): ZodSchema {
  const isRecordKey = type === "record" && option === "keyType";
  const limitOf = (frame: Frame): IssueLimit => (frame.limit ??= new IssueLimit(frame.payload.issues, type));
  // After a promise, Zod 4.7 holds 400 bytes for each further entry of a record, unless it has this key, which it drops.
  const dropsKeys = isRecordKey && minor >= 7;
  const skip = (payload: ZodPayload): ZodPayload => (dropsKeys ? { value: "__proto__", issues: [] } : payload);
  let copy: ZodInternals | undefined;
  return standIn(target, (payload, context) => {
    copy ??= target.copy(context.async);
    const frame = current;
    // No known release of Zod runs a member outside its collection's `parse`.
    if (frame === undefined) return copy.run(payload, context);
    if (frame.payload.issues.length > 0) {
      if (isRecordKey) limitOf(frame).foldRejectedKey();
      if (limitOf(frame).enforce()) return skip(payload);
    }
    return copy.run(payload, context);
  });
}

/** Cuts the issues at each level of a recursive schema, which need not have a collection. */
export function cycleEdge(target: Target): ZodSchema {
  let copy: ZodInternals | undefined;
  return standIn(target, (payload, context) => {
    copy ??= target.copy(context.async);
    return cutIssues(copy.run(payload, context), "lazy");
  });
}

/** Keeps the result of an intersection's left side for {@link rightSide}. */
export function leftSide(target: Target): ZodSchema {
  return standIn(target, (payload, context) => {
    const frame = current as Frame;
    return (frame.left = target.copy(context.async).run(payload, context));
  });
}

/** Joins the sides of an intersection before Zod does. */
export function rightSide(target: Target): ZodSchema {
  return standIn(target, (payload, context) => {
    const frame = current as Frame;
    const join = ([left, right]: readonly [ZodPayload, ZodPayload]): void => {
      const issue = withdrawKeys(left, right);
      if (issue !== undefined) frame.payload.issues.push(issue);
      mergeOutputs(left, right);
    };
    const [left, right] = [frame.left as Result, target.copy(context.async).run(payload, context)];
    if (left instanceof Promise || right instanceof Promise) beforeZod(Promise.all([left, right]), join);
    else join([left, right]);
    return right;
  });
}

/** Keeps only the first issues of a check that may add one for each item of a list. */
export function limitedCheck(check: ZodSchema): ZodSchema {
  return inherit(check, "check", (payload: ZodPayload): unknown => {
    // Changing the list of issues would double the time for a small row.
    if (!hasManyValues(payload.value, maxIssues)) return check._zod.check?.(payload);
    const { issues } = payload;
    const maxLength = issues.length + maxIssues;
    const restore = (): unknown => Reflect.deleteProperty(issues, "push");
    issues.push = (...added) => (issues.length < maxLength ? Array.prototype.push.apply(issues, added) : issues.length);
    let result: unknown;
    try {
      return (result = check._zod.check?.(payload));
    } finally {
      if (result instanceof Promise) beforeZod(result, restore);
      else restore();
    }
  });
}

function cutIssues(result: Result, type: string): Result {
  if (result instanceof Promise) beforeZod(result, (payload) => cutIssues(payload, type));
  else if (result.issues.length > 0) new IssueLimit(result.issues, type).enforce();
  return result;
}

/** Acts on a result before Zod gets it. A new promise would settle later, which can change the order of an output's keys. */
function beforeZod<T>(result: Promise<T>, act: (value: T) => unknown): void {
  result.then(act).catch(() => undefined);
}

function standIn({ schema }: Target, run: Run): ZodSchema {
  return skipGuard(inherit(schema, "run", run));
}

function inherit(schema: ZodSchema, name: string, method: unknown): ZodSchema {
  const internals: unknown = Object.create(schema._zod, { [name]: { value: method, writable: true } });
  return Object.create(schema, { _zod: { value: internals } }) as ZodSchema;
}
