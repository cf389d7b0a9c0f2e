// The server's side of the retry mark, which docs/spec/wire-protocol.md specifies.
// Tested in packages/conformance/test/guarantees/5-once-retries.test.ts.
import type { RetryMark, RpcError } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";
import type { HandlerEntry } from "../call/handler-table.ts";
import type { ServerCall } from "../call/server-call.ts";
import { unavailable } from "./reply-store.ts";

/** The handlers that have called one of `forward`'s, and so have declared that they may run for each retry. */
const delegating = new WeakSet<HandlerEntry>();

/** Records that a handler has left a call to a backend. Only this shows that it wraps a handler of `forward`. */
export function recordDelegation({ entry }: ServerCall): void {
  delegating.add(entry);
}

/** Whether this server's reply store must rule out that another process has run the call. A gateway's backend does so. */
export function needsSharedStore(call: ServerCall): boolean {
  return retryMarkOf(call) === "any-process" && call.entry.isForwarded !== true && !delegating.has(call.entry);
}

/** A mark counts only beside a key. Dubbo's Java passes both on to nested calls, and its users remove only the key. */
export function retryMarkOf({ incoming }: ServerCall): RetryMark | undefined {
  return incoming.idempotencyKey === undefined ? undefined : incoming.retryMark;
}

/** The error for a marked retry of a method that would run again. A server with a newer contract may still answer it. */
export function notOnceError({ method }: ServerCall): RpcError {
  return unavailable(
    `The call may have run, and is not repeated, because ${methodPath(method)} is not once in this server's contract`,
  );
}

/** The error of a store in memory, for a call that another process may have run. That process may still answer it. */
export function unknownKeyError(): RpcError {
  return unavailable(
    "The call may have run in another process, and is not repeated, because this server keeps its replies in memory. " +
      "The client's option retry.sharedReplyStore needs one database for all servers",
  );
}
