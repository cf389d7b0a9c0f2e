// The server's side of the retry mark, which docs/spec/wire-protocol.md specifies.
// Tested in packages/conformance/test/guarantees/5-once-retries.test.ts.
import type { RetryMark, RpcError } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";
import type { ServerCall } from "../call/server-call.ts";
import { unavailable } from "./reply-store.ts";

/**
 * Whether this server's reply store must rule out that another process has run the call. A handler of `forward` leaves
 * that to its backend. A handler that wraps it cannot, because it may also write by itself.
 */
export function needsSharedStore(call: ServerCall): boolean {
  return retryMarkOf(call) === "any-process" && call.entry.isForwarded !== true;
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
      "The client's option retry.sharedReplyStore needs one database for all servers, and for gateways that wrap " +
      "a handler of forward",
  );
}
