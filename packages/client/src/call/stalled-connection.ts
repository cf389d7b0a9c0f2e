import { type CallFailure, type CallOptions, type ClientConnection, detached, RpcError } from "@pipit/core";
import { noteFailure } from "./retries/attempt-end.ts";
import type { CallHost } from "./state/call-host.ts";
import { streams } from "./call-plan.ts";
import { nextRoute } from "./state/call-route.ts";
import { CallRetry } from "./retrier.ts";
import { linkHedge, takeStallHedge } from "./retries/call-hedge.ts";
import { ClientCall } from "./client-call.ts";
import { isRepeatable, isReplayable } from "../policies/retry-policy.ts";
import { prepare } from "./start-call.ts";

/*
 * A stalled server may be dead or just paused. So idempotent calls stay open, and are also hedged to another server or
 * on a new connection. The first response wins. Streams cannot be hedged: those without a message so far are moved.
 */

/**
 * Resends the calls that wait on a stalled connection, if that is safe: hedges unary calls and retries streams.
 *
 * @param waitedMs only calls that have waited this long are resent
 * @returns `stuck` if such calls exist, but no other connection is available yet
 */
export function hedgeStalledCalls(
  core: CallHost,
  stalled: ClientConnection,
  waitedMs: number,
): "sent" | "stuck" | "none" {
  const sentBefore = core.clock.now() - waitedMs;
  let found: "sent" | "stuck" | "none" = "none";
  for (const call of [...core.wheel.entries(), ...core.endless]) {
    if (!(call instanceof ClientCall) || call.latest?.connection !== stalled || !mayRepeat(call)) continue;
    if (call.latest.sent.nowMs > sentBefore) continue;
    // Without ping support, a quiet stream may be healthy.
    if (streams(call.plan) && waitedMs > 0) continue;
    if (!hasAlternative(call, stalled)) found = "stuck";
    else if (streams(call.plan)) move(call, stalled);
    else if (takeStallHedge(call)) sendAgain(core, call, stalled);
    else continue;
    if (found === "none") found = "sent";
  }
  return found;
}

function mayRepeat({ method, plan, rare, state }: ClientCall): boolean {
  if (state !== "sent" || !plan.retries || method.idempotency === "none") return false;
  if (streams(plan)) return isReplayable(rare?.stream);
  return rare?.hedge?.sibling === undefined || rare.hedge.sibling.over;
}

function hasAlternative(call: ClientCall, stalled: ClientConnection): boolean {
  const { latest, method, rare } = call;
  if (latest === undefined) return false;
  const { channel, id } = latest.pick.endpoint;
  const mayLeave = rare?.routing?.only === undefined && !isPinned(call);
  return (mayLeave && nextRoute(call).hasOther(id, method)) || channel.hasBetter(stalled);
}

/** Whether the call may be resent only to the same server process, since no other knows whether it already ran. */
function isPinned({ method, plan }: ClientCall): boolean {
  return !isRepeatable(method.idempotency) && !plan.sharedReplyStore;
}

/** Aborts the attempt and retries it, as if its connection had been lost. */
function move(call: ClientCall, stalled: ClientConnection): void {
  call.latest?.stream?.cancel();
  const failure: CallFailure = { error: stallError(stalled), handled: "maybe", refused: false, retriesReturned: 0 };
  noteFailure(call, failure);
  const rare = call.useRare();
  rare.retry ??= new CallRetry(call);
  rare.retry.afterStall(failure);
}

function stallError({ address }: ClientConnection): RpcError {
  return new RpcError("unavailable", `Connection to ${address} is stalled: the server does not respond`);
}

function sendAgain(core: CallHost, first: ClientCall, stalled: ClientConnection): void {
  core.counts.hedges++;
  // This runs in a timer of the channel, so the parent call must be passed explicitly.
  const context = first.parent;
  const options: CallOptions | undefined = context === undefined ? first.options : { ...first.options, context };
  const second = detached(() => prepare(core, first.plan, first.request, options));
  const id = first.latest?.pick.endpoint.id ?? "";
  linkHedge(second, first, id);
  second.useRouting().only = first.rare?.routing?.only;
  second.useHedge().onFailed = first.rare?.hedge?.onFailed;
  second.resolve = first.resolve;
  if (!isPinned(first)) return second.begin();
  const { server } = stalled;
  const error = stallError(stalled);
  if (server === undefined) return second.begin(() => second.fail(error));
  const retry = new CallRetry(second);
  second.useRare().retry = retry;
  second.begin(() => retry.sendToSame(id, server, error));
}
