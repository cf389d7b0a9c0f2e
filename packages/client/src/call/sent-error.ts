import type { CallRecord, RpcError } from "@pipit/core";
import { replayHint } from "@pipit/core/internal";
import { isRefusal } from "../endpoints/channel-link.ts";
import { withDetails } from "./call-error.ts";
import type { CallInfo } from "./call-info.ts";
import type { Dispatcher } from "./dispatcher.ts";

/** A server may report a call's deadline this many milliseconds before the client's own timer does. */
const deadlineSlackMs = 10;

/** The error of a call that has begun to send its attempts. It names the last attempt of `dispatcher`. */
export function describeSent(cause: RpcError, call: CallInfo, dispatcher: Dispatcher, record: CallRecord): RpcError {
  const target = dispatcher.pick?.endpoint.address ?? record.target;
  const details = { target, attempt: dispatcher.attempt, handled: call.log.handled, record };
  const hint = replayHint(cause, call.plan.method) || hintFor(cause, call, dispatcher);
  return withDetails(cause, `${cause.message}${hint}`, details);
}

function hintFor(cause: RpcError, call: CallInfo, { pick, route }: Dispatcher): string {
  const { deadlineMs, leftMs, log, options, parent, plan } = call;
  const isUnreached = log.handled !== "yes" && (cause.code === "unavailable" || cause.code === "deadline_exceeded");
  if (isUnreached && pick?.endpoint.state === "stale") {
    return "; the registry can no longer confirm this server, its record is stale";
  }
  const isDue = cause.code === "deadline_exceeded" && leftMs < deadlineSlackMs;
  if (isDue && parent?.ended === true && parent.deadlineMs === deadlineMs && !parent.signal.aborted) {
    return "; it was the deadline of the parent call, which work in detached() does not inherit";
  }
  if (cause.code !== "unavailable" || plan.calls.closed || leftMs <= 0 || options?.waitForReady !== undefined)
    return "";
  const isStarting = route.isUnserved || isRefusal(cause);
  return isStarting ? "; the call option waitForReady makes calls wait for a server that is starting" : "";
}
