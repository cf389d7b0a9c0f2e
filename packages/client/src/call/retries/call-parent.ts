import { type CallContext, isRpcError, RpcError } from "@pipit/core";
import type { CallDependent } from "@pipit/core/internal";
import type { Call } from "../state/call.ts";
import { borrowRetries } from "./retry-policy.ts";
import { type SignalListener, signals } from "../../support/signal-hub.ts";

/*
 * A call made inside a handler belongs to the call that the handler serves, its parent: it gets no later deadline, is cancelled with
 * the parent, and takes its retries from the parent's.
 */

/** Takes over the parent's deadline. Criticality and trace are read from the parent when they are needed. */
export function inherit(call: Call, parent: CallContext): void {
  call.parent = parent;
  call.deadlineMs = Math.min(call.deadlineMs, parent.deadlineMs);
}

/** Takes half of the parent's retries, when the call begins. */
export function borrow(call: Call, parent: CallContext): void {
  call.retries = borrowRetries(parent.retries.left);
  parent.retries.left -= call.retries;
}

/** The call has ended: gives back the retries that it did not use. */
export function giveBack(call: Call, parent: CallContext): void {
  parent.retries.left += call.retries;
  call.retries = 0;
}

/** Cancels the call when its parent ends, or at once if that has ended already. */
export function attach(call: CallDependent & SignalListener, parent: CallContext): void {
  if (parent.addDependent !== undefined) parent.addDependent(call);
  else if (parent.signal.aborted) call.onParentCancelled(parent.signal.reason);
  else signals.add(parent.signal, call);
}

/** The call has ended, and need not be cancelled any more. */
export function detach(call: CallDependent & SignalListener, parent: CallContext): void {
  if (parent.removeDependent === undefined) signals.remove(parent.signal, call);
  else parent.removeDependent(call);
}

/** The error of a call whose parent has ended for `reason`. */
export function parentEnded(reason: unknown): RpcError {
  const code = isRpcError(reason) && reason.code === "deadline_exceeded" ? reason.code : "cancelled";
  return new RpcError(code, "The call for which this one was made was given up", { cause: reason });
}
