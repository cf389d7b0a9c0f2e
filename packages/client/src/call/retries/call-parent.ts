import { type CallContext, isRpcError, RpcError } from "@pipit/core";
import { type CallDependent, parseTag } from "@pipit/core/internal";
import type { Call } from "../state/call.ts";
import { borrowRetries } from "../../policies/retry-policy.ts";
import { type SignalListener, signals } from "../../support/signal-hub.ts";

/*
 * A call made inside a handler is a child of the handler's call. It inherits the parent's deadline and cancellation,
 * and draws on the parent's retry budget.
 */

/** Inherits the parent's deadline and routing tag. Criticality and trace context are read from the parent on demand. */
export function inherit(call: Call, parent: CallContext): void {
  call.parent = parent;
  call.deadlineMs = Math.min(call.deadlineMs, parent.deadlineMs);
  if (parent.tag !== undefined) call.useRouting().tag = parseTag(parent.tag);
}

/** Moves half of the parent call's remaining retry budget to a nested call that starts. */
export function borrow(call: Call, parent: CallContext): void {
  call.retries = borrowRetries(parent.retries.left);
  parent.retries.left -= call.retries;
}

/** Gives a finished nested call's unused retries back to its parent, the incoming call whose handler made it. */
export function giveBack(call: Call, parent: CallContext): void {
  parent.retries.left += call.retries;
  call.retries = 0;
}

/** Subscribes the call to its parent's cancellation. Cancels it at once if the parent is already cancelled. */
export function attach(call: CallDependent & SignalListener, parent: CallContext): void {
  if (parent.addDependent !== undefined) parent.addDependent(call);
  else if (parent.signal.aborted) call.onParentCancelled(parent.signal.reason);
  else signals.add(parent.signal, call);
}

/** Unsubscribes the call from its parent's cancellation. */
export function detach(call: CallDependent & SignalListener, parent: CallContext): void {
  if (parent.removeDependent === undefined) signals.remove(parent.signal, call);
  else parent.removeDependent(call);
}

/** Returns the error for a nested call whose parent call was cancelled or timed out with `reason`. */
export function parentEnded(reason: unknown): RpcError {
  const code = isRpcError(reason) && reason.code === "deadline_exceeded" ? reason.code : "cancelled";
  return new RpcError(code, "The parent call was cancelled or timed out", { cause: reason });
}
