import type { NoRetryReason } from "@pipit/core";
import { noteDecision, sinceStartMs } from "../report/call-report.ts";
import type { Call, RareState } from "../state/call.ts";

/*
 * A hedged call is two `ClientCall` objects, each other's rival. They share one log, and the first to be answered ends both.
 */

/** Pays for a hedge with one retry of the call tree and one of the budget. Returns false if there is none left. */
export function takeHedge(call: Call): boolean {
  return pay(call, call.plan.budget.withdrawFor(call.retries));
}

/**
 * Pays for a second sending of a call whose server is silent with one retry of the call tree. The budget stops storms of retries, and the calls
 * that one silent server holds are none.
 */
export function takeSpare(call: Call): boolean {
  if (call.retries < 1 && call.rare?.log?.decisions.at(-1)?.type === "no hedge") return false;
  return pay(call, call.retries < 1 ? "tree spent" : undefined);
}

function pay(call: Call, why: NoRetryReason | undefined): boolean {
  const atMs = sinceStartMs(call);
  noteDecision(call, why === undefined ? { type: "hedge", atMs } : { type: "no hedge", atMs, why });
  if (why !== undefined) return false;
  call.retries--;
  return true;
}

/** Makes `second` a hedge of `first`: sent to another endpoint, with the same deadline and half of the retries left. */
export function makeRival(second: Call, first: Call, endpointId: string): void {
  second.retries = Math.floor(first.retries / 2);
  first.retries -= second.retries;
  second.started = first.started;
  second.deadlineMs = first.deadlineMs;
  second.attempt = first.attempt;
  second.watched = first.watched;
  const rare = second.useRare();
  // The bytes that the first one sent: the caller may have changed the object since.
  rare.requestBytes = first.requestBytes ?? first.latest?.stream?.takeRequestBytes();
  rare.avoid = new Set([endpointId]);
  rare.firstReason = "hedge";
  rare.idempotencyKey = first.idempotencyKey;
  rare.log = first.rare?.log;
  rare.queuedMs = first.rare?.queuedMs ?? 0;
  rare.extended = first.rare?.extended ?? false;
  rare.scope = first.rare?.scope;
  rare.rival = first;
  first.useRare().rival = second;
}

/** Whether no other object of the call is left whose end counts as the call's. */
export function isLastEnd({ lost, rival }: RareState): boolean {
  return rival === undefined || (!lost && rival.over);
}

/** The rival was answered first: cancels this call. Its end is not reported. */
export function lose(call: Call): void {
  if (call.over) return;
  call.useRare().lost = true;
  call.abandon("cancelled");
  const endpoint = call.latest?.pick.endpoint.address ?? call.plan.route.text;
  noteDecision(call, { type: "hedge lost", atMs: sinceStartMs(call), endpoint });
  call.finish(undefined);
}
