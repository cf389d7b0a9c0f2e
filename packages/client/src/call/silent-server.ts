import { type CallFailure, type CallOptions, type ClientConnection, detached, RpcError } from "@pipit/core";
import { noteFailure } from "./retries/attempt-end.ts";
import type { CallHost } from "./state/call-host.ts";
import { streams } from "./state/call-plan.ts";
import { CallRetry } from "./retries/call-retry.ts";
import { makeRival, takeSpare } from "./retries/call-rival.ts";
import { ClientCall } from "./client-call.ts";
import { isRepeatable, isReplayable } from "./retries/retry-policy.ts";
import { prepare } from "./start-call.ts";

/*
 * A server that gives no sign of life may be dead, or may answer in a moment. So calls that may be sent twice stay where they are, and are sent to
 * another server as well, or on a new connection to the same one. The first answer is used, as for a hedged call. Streams cannot be read twice at once:
 * those without an item so far leave the silent server.
 */

/**
 * Sends calls that wait on this silent connection elsewhere as well, where that can do no harm.
 *
 * @param waitedMs how long a call must have waited
 * @returns `stuck` if there are such calls, but no place for them yet
 */
export function sendElsewhereToo(
  core: CallHost,
  silent: ClientConnection,
  waitedMs: number,
): "sent" | "stuck" | "none" {
  const sentBefore = core.clock.now() - waitedMs;
  let found: "sent" | "stuck" | "none" = "none";
  for (const call of [...core.wheel.entries(), ...core.endless]) {
    if (!(call instanceof ClientCall) || call.latest?.connection !== silent || !mayRepeat(call)) continue;
    if (call.latest.sent.nowMs > sentBefore) continue;
    // Where the server cannot be asked, it may live and just have nothing to tell yet.
    if (streams(call.plan) && waitedMs > 0) continue;
    if (!hasPlace(call, silent)) found = "stuck";
    else if (streams(call.plan)) move(call, silent);
    else if (takeSpare(call)) sendAgain(core, call, silent);
    else continue;
    if (found === "none") found = "sent";
  }
  return found;
}

function mayRepeat({ method, plan, rare, state }: ClientCall): boolean {
  if (state !== "sent" || !plan.retries || method.idempotency === "none") return false;
  if (streams(plan)) return rare === undefined || isReplayable(rare);
  return rare?.rival === undefined || rare.rival.over;
}

function hasPlace(call: ClientCall, silent: ClientConnection): boolean {
  const { latest, method, plan, rare } = call;
  if (latest === undefined) return false;
  const { channel, id } = latest.pick.endpoint;
  const mayLeave = rare?.only === undefined && !belongsThere(call);
  return (mayLeave && plan.route.hasOther(id, method)) || channel.hasBetter(silent);
}

/** Whether only the process that has got the call can tell whether it ran. */
function belongsThere({ method, plan }: ClientCall): boolean {
  return !isRepeatable(method.idempotency) && !plan.sharedReplyStore;
}

/** Gives up the attempt, as if its connection had been lost. */
function move(call: ClientCall, silent: ClientConnection): void {
  call.latest?.stream?.cancel();
  const failure: CallFailure = { error: noSign(silent), handled: "maybe", refused: false, retriesReturned: 0 };
  noteFailure(call, failure);
  const rare = call.useRare();
  rare.retry ??= new CallRetry(call);
  rare.retry.afterSilence(failure);
}

function noSign({ address }: ClientConnection): RpcError {
  return new RpcError("unavailable", `${address} gives no sign of life`);
}

function sendAgain(core: CallHost, first: ClientCall, silent: ClientConnection): void {
  core.counts.hedges++;
  // An event of the connection leads here, which belongs to no call.
  const context = first.parent;
  const options: CallOptions | undefined = context === undefined ? first.options : { ...first.options, context };
  const second = detached(() => prepare(core, first.plan, first.request, options));
  const id = first.latest?.pick.endpoint.id ?? "";
  makeRival(second, first, id);
  const rare = second.useRare();
  rare.only = first.rare?.only;
  rare.onFailed = first.rare?.onFailed;
  second.resolve = first.resolve;
  if (!belongsThere(first)) return second.begin();
  const { server } = silent;
  const error = noSign(silent);
  if (server === undefined) return second.begin(() => second.fail(error));
  const retry = new CallRetry(second);
  rare.retry = retry;
  second.begin(() => retry.sendToSame(id, server, error));
}
