import type { Result } from "@pipit/balancer";
import { type CallFailure, type Metadata, RpcError } from "@pipit/core";
import { untraced } from "@pipit/core/internal";
import { reportOutcome } from "../report/call-pick.ts";
import { noteAttempt, wantsRecord } from "../report/call-report.ts";
import { lose } from "./call-rival.ts";
import { mayLackMethod } from "./retry-policy.ts";
import type { Call } from "../state/call.ts";

/*
 * What the end of an attempt means for those beside the caller: the balancer, the log, and the other attempt of a hedged call.
 */

/** The attempt was answered. The balancer knows that already, as of every call. */
export function noteReply(call: Call, trailers: Metadata | undefined): void {
  const rare = call.useRare();
  rare.replyTrailers = trailers;
  if (rare.rival !== undefined) lose(rare.rival);
  if (rare.log !== undefined || wantsRecord(call.options)) noteAttempt(call, undefined, "yes");
}

/** The attempt failed. */
export function noteFailure(call: Call, failure: CallFailure): void {
  const { error, handled } = failure;
  const rare = call.useRare();
  const result = resultOf(failure);
  rare.replyTrailers = error.metadata;
  reportOutcome(call, result);
  // An error such as `not_found` is an answer, too.
  if (result === "ok" && rare.rival !== undefined) lose(rare.rival);
  noteAttempt(call, error, handled);
}

/** The attempt is given up from this side: for its deadline if `result` is `failed`. */
export function noteGivenUp(call: Call, result: Result): void {
  const rare = call.useRare();
  rare.replyTrailers = undefined;
  const text = rare.lost ? "Another sending answered first" : "Given up";
  const code = result === "failed" ? "deadline_exceeded" : "cancelled";
  noteAttempt(
    call,
    untraced(() => new RpcError(code, text)),
    "maybe",
  );
  reportOutcome(call, result);
}

/** What a failed attempt tells the balancer about the endpoint. */
function resultOf(failure: CallFailure): Result {
  const { error, refused, handled } = failure;
  if (error.error !== undefined) return "ok";
  switch (error.code) {
    case "resource_exhausted":
    case "internal":
    case "deadline_exceeded":
      return "failed";
    case "unavailable":
      // A refusal comes from a server that drains, which is no fault. Otherwise the connection was lost, which counts.
      return refused ? "refused" : "failed";
    case "cancelled":
      return "cancelled";
    default:
      return refused || handled === "no" || mayLackMethod(failure) ? "refused" : "ok";
  }
}
