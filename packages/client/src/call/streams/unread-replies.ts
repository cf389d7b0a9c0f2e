import type { CallContext, CallOptions, RpcError } from "@pipit/core";
import type { ItemStream } from "@pipit/core/internal";
import { callerCancelled } from "../call-error.ts";
import { attach, detach, parentEnded } from "../retries/call-parent.ts";
import { describeFailure } from "../report/call-report.ts";
import type { Call } from "../state/call.ts";
import { signals } from "../../support/signal-hub.ts";

/** Ends the reply stream: after the buffered replies, or at once if the client aborted the call. */
export function endReplies(
  call: Call,
  items: ItemStream<unknown>,
  failure?: RpcError,
  when: "in order" | "at once" = "in order",
): void {
  if (failure === undefined) items.close();
  else if (when === "at once") items.abort(failure);
  else items.fail(failure);
  watchUnread(items, call.options, call.parent, (error) => describeFailure(call, error));
}

/**
 * While replies of a finished call are still buffered, lets the caller's signal and the parent call's cancellation
 * abort the reply stream.
 *
 * @param describe builds the error that the reader gets
 */
export function watchUnread(
  items: ItemStream<unknown>,
  options: CallOptions | undefined,
  parent: CallContext | undefined,
  describe: (error: RpcError) => unknown,
): void {
  const signal = options?.signal;
  if (items.waiting === 0 || (signal === undefined && parent === undefined)) return;
  const end = (error: RpcError): void => items.abort(describe(error));
  const watcher = {
    onSignal: (reason: unknown) => end(signal?.aborted === true ? callerCancelled(reason) : parentEnded(reason)),
    onParentCancelled: (reason: unknown) => end(parentEnded(reason)),
  };
  items.whenRead = () => {
    if (signal !== undefined) signals.remove(signal, watcher);
    if (parent !== undefined) detach(watcher, parent);
  };
  if (signal !== undefined) signals.add(signal, watcher);
  if (parent !== undefined) attach(watcher, parent);
}
