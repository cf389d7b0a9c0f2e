import type { CallDecision, CallOptions, CallRecord, Handled, RpcError } from "@pipit/core";
import { callError } from "../call-error.ts";
import { CallLog, failureFields } from "../call-log.ts";
import type { Attempt } from "../state/attempt.ts";
import type { Call } from "../state/call.ts";
import { callEnd } from "../../support/diagnostics.ts";
import { isRefusal } from "../../endpoints/channel-link.ts";

/* Logs the attempts and decisions of a call, and builds its record and its error from the log. */

/** Time since the start of the call, in milliseconds. */
export function sinceStartMs(call: Call): number {
  return call.core.turn.now() - call.startedMs;
}

/** Whether `onEnd` or a diagnostics subscriber needs the call record even on success. */
export function wantsRecord(options: CallOptions | undefined): boolean {
  return options?.onEnd !== undefined || callEnd.hasSubscribers;
}

export function noteDecision(call: Call, decision: CallDecision): void {
  logOf(call).decided(decision);
}

export function noteWait(call: Call, waitedMs: number): void {
  logOf(call).waited(waitedMs);
}

/** Logs a finished attempt. `error` is undefined on success. */
export function noteAttempt(
  call: Call,
  error: RpcError | undefined,
  handled: Handled,
  nowMs: number = call.core.turn.now(),
): void {
  const reason = call.rare?.routing?.reason ?? call.plan.route.policy;
  const { pick, sent } = call.latest as Attempt;
  const { endpoint, tier } = pick;
  logOf(call).attempt({
    attempt: call.attempt,
    endpoint: endpoint.address,
    ...(endpoint.tag !== undefined && { tag: endpoint.tag }),
    reason: tier === "up" ? reason : `${reason}, ${tier}`,
    startedAtMs: sent.nowMs - call.startedMs,
    elapsedMs: nowMs - sent.nowMs,
    ...(error === undefined ? {} : failureFields(error, handled)),
  });
}

/** Builds the error that the caller gets: `cause` plus the details of the call. */
export function describeFailure(call: Call, cause: RpcError): RpcError {
  const endpoint = call.latest?.pick.endpoint;
  const handled = call.rare?.log?.handled ?? "no";
  const unreached = handled !== "yes" && (cause.code === "unavailable" || cause.code === "deadline_exceeded");
  return callError(cause, {
    target: endpoint?.address ?? call.plan.route.text,
    attempt: call.attempt,
    stale: unreached && endpoint?.state === "stale",
    mayWait: cause.code === "unavailable" && mayWait(call, cause),
    handled,
    record: recordOf(call),
  });
}

/** Whether `waitForReady` would have helped: no server was listening yet, and the call had time left. */
function mayWait({ core, leftMs, options, route }: Call, error: RpcError): boolean {
  if (core.closed || leftMs <= 0 || options?.waitForReady !== undefined) return false;
  return route.isUnserved || isRefusal(error);
}

export function recordOf(call: Call, nowMs: number = call.core.turn.now()): CallRecord {
  return (call.rare?.log ?? new CallLog()).record(call.method, call.route.text, nowMs - call.startedMs, call.tag);
}

/** The call's record as of `nowMs`. For a finished call, pass its end time. */
export function recordAt(call: Call, nowMs: number): CallRecord {
  // To save an allocation, calls that succeed on the first attempt have no log.
  if (call.over && call.attempt > 0 && call.rare?.log === undefined) noteAttempt(call, undefined, "yes", nowMs);
  return recordOf(call, nowMs);
}

function logOf(call: Call): CallLog {
  const rare = call.useRare();
  return (rare.log ??= new CallLog());
}
