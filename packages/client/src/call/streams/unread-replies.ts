import type { CallContext, CallOptions, RpcError } from "@pipit/core";
import type { ItemStream } from "@pipit/core/internal";
import { callerLeft } from "../report/call-error.ts";
import { attach, detach, parentEnded } from "../retries/call-parent.ts";
import { describeFailure } from "../report/call-report.ts";
import type { Call } from "../state/call.ts";
import { signals } from "../../support/signal-hub.ts";

/** Ends the reader's loop: after the replies that wait, or, if the call was given up from this side, at once. */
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
 * The call has ended, and a slow reader has not read all of its replies. Until it has, the caller's signal, and the end of the handler that the call
 * was made for, still end its loop at once.
 *
 * @param describe makes the error that the reader gets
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
    onSignal: (reason: unknown) => end(signal?.aborted === true ? callerLeft(reason) : parentEnded(reason)),
    onParentCancelled: (reason: unknown) => end(parentEnded(reason)),
  };
  items.whenRead = () => {
    if (signal !== undefined) signals.remove(signal, watcher);
    if (parent !== undefined) detach(watcher, parent);
  };
  if (signal !== undefined) signals.add(signal, watcher);
  if (parent !== undefined) attach(watcher, parent);
}
