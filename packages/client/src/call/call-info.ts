import type { AsyncScope, CallContext, CallOptions } from "@pipit/core";
import { runInContext } from "@pipit/core/internal";
import type { CallLog } from "./call-log.ts";
import type { CallPlan } from "./call-plan.ts";

/** The settings and times of one call, and its log. This view of a call can neither send nor end it. */
export interface CallInfo {
  readonly plan: CallPlan;
  /** The options as they were when the call began. */
  readonly options: CallOptions | undefined;
  /** The incoming call whose handler made this call. */
  readonly parent: CallContext | undefined;
  /** The routing tag: the `tag` option, or else the parent call's. */
  readonly tag: string | undefined;
  /** The caller's async context. Captured only for calls that wait, or that run user functions later. */
  readonly scope: AsyncScope | undefined;
  readonly log: CallLog;
  readonly startedMs: number;
  readonly elapsedMs: number;
  readonly deadlineMs: number;
  /** Milliseconds until the deadline. */
  readonly leftMs: number;
}

/** Runs a user function in the caller's async context. Calls that it makes get the same parent as this call. */
export function runAsCaller<T>({ parent, scope }: CallInfo, fn: () => T): T {
  return scope === undefined
    ? runInContext(parent, fn)
    : (scope.runInAsyncScope(runInContext, undefined, parent, fn) as T);
}
