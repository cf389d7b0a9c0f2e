import type { Result } from "@pipit/balancer";
import { type CallFailure, type Metadata, RpcError } from "@pipit/core";
import { untraced } from "@pipit/core/internal";
import { reportOutcome } from "../waiting/call-pick.ts";
import { noteAttempt, wantsRecord } from "../report/call-report.ts";
import { lose } from "./call-hedge.ts";
import { mayLackMethod } from "../../policies/retry-policy.ts";
import type { Call } from "../state/call.ts";

/* Reports the end of an attempt to the balancer, the call log, and the other attempt of a hedged call. */

/** Records a successful attempt. The balancer has already been notified. */
export function noteReply(call: Call, trailers: Metadata | undefined): void {
  const rare = call.useRare();
  rare.replyTrailers = trailers;
  if (rare.hedge?.sibling !== undefined) lose(rare.hedge.sibling);
  if (rare.log !== undefined || wantsRecord(call.options)) noteAttempt(call, undefined, "yes");
}

/** Records a failed attempt. */
export function noteFailure(call: Call, failure: CallFailure): void {
  const { error, handled } = failure;
  const rare = call.useRare();
  const result = resultOf(failure);
  rare.replyTrailers = error.metadata;
  reportOutcome(call, result);
  // An application error such as `not_found` also counts as a response.
  if (result === "ok" && rare.hedge?.sibling !== undefined) lose(rare.hedge.sibling);
  noteAttempt(call, error, handled);
}

/** Records an attempt that the client aborted. `result` is `failed` if the deadline caused it. */
export function noteAborted(call: Call, result: Result): void {
  const rare = call.useRare();
  rare.replyTrailers = undefined;
  const text = rare.hedge?.lost ? "Another hedged attempt finished first" : "Aborted by the client";
  const code = result === "failed" ? "deadline_exceeded" : "cancelled";
  noteAttempt(
    call,
    untraced(() => new RpcError(code, text)),
    "maybe",
  );
  reportOutcome(call, result);
}

/** Maps a failed attempt to the result that the balancer records for the endpoint. */
function resultOf(failure: CallFailure): Result {
  const { error, refused, handled } = failure;
  if (error.error !== undefined) return "ok";
  switch (error.code) {
    case "resource_exhausted":
    case "internal":
    case "deadline_exceeded":
      return "failed";
    case "unavailable":
      // A draining server rejects calls, which is not a fault. Otherwise the connection was lost, which is.
      return refused ? "refused" : "failed";
    case "cancelled":
      return "cancelled";
    default:
      return refused || handled === "no" || mayLackMethod(failure) ? "refused" : "ok";
  }
}
