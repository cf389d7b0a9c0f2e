import type { CallFailure } from "@pipit/core";
import { isPinnedToInstance, judgeRetry, type RetrySituation } from "./retry-policy.ts";

/** Most transparent retries of one call after refused streams. Further refusals get a backoff and use the budget. */
const maxResends = 3;

/** Input of {@link nextStep}. */
export interface StepSituation extends RetrySituation {
  /** How often the call has taken the step `resend`. */
  readonly resendCount: number;
  /** Whether the call waits if it finds no server. A function, because it may ask every endpoint. */
  readonly waitsForReady: () => boolean;
}

/**
 * What follows a failed attempt. Only the two backoffs are charged to the retry budgets, which may still forbid them.
 *
 * - `fail over`: send now, to an untried endpoint.
 * - `resend`: send now, and do not count the attempt whose stream was refused (gRFC A6).
 * - `wait`: send when a server is ready.
 * - `back off`: send after a delay.
 * - `back off, same instance`: send after a delay, and only to the process that received the call.
 */
export type NextStep = "fail over" | "resend" | "wait" | "back off" | "back off, same instance" | "fail";

/** Decides what follows a failed attempt. The first rule that applies wins. */
export function nextStep(situation: StepSituation): NextStep {
  const { failure, replayable, resendCount, waitsForReady } = situation;
  const verdict = judgeRetry(situation);
  if (verdict === "elsewhere") return "fail over";
  if (verdict === "again" && failure.streamRefused && resendCount < maxResends) return "resend";
  if (foundNoServer(failure) && replayable && !isPinnedToInstance(situation) && waitsForReady()) return "wait";
  if (verdict === "again") return "back off";
  if (verdict === "same instance") return "back off, same instance";
  return "fail";
}

/** Whether the attempt did not run because its server is unreachable or takes no calls, as when it drains. */
export function foundNoServer({ error, handled }: CallFailure): boolean {
  return handled === "no" && error.code === "unavailable";
}
