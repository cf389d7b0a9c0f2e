// Tested in:
// - packages/conformance/test/guarantees/after-call.test.ts
// - test/integration/server/after-call.test.ts
import type { Context, InterceptorRequest } from "@pipit/core";
import { describeValue } from "@pipit/core/internal";
import type { EndedCall } from "./call/after-call-runner.ts";
import { serverCallOf } from "./call/handler-context.ts";
import { interceptedCallOf } from "./call/interceptors/interceptor-chain.ts";

/**
 * Runs `fn` once, when the call and its handler have ended, however they end. Use it to clean up, bill or audit. Call
 * it before the work starts, because a cancelled handler may never reach a later line. A crash loses `fn`, and a failed
 * `fn` does not run again, so where money is at stake, also record the usage while the call runs.
 *
 * `fn` runs in the async context in which `afterCall` was called, and its nested calls keep the call's trace, tag and
 * criticality. It has 10 s, which also limit its nested calls. Its errors, and its timeout, go to the `onError` of the
 * server and of observers. The reply does not wait for `fn`, and `fn` holds no concurrency slot.
 *
 * - `fn` runs for each attempt of a retried or hedged call, and in an interceptor also for the duplicates of a `once`
 *   call, so bill there only if `request.replay` is not set. A gateway cannot recognize duplicates, so bill in its
 *   backend.
 * - The functions of one call start in the order in which they were given, and do not wait for each other. A function
 *   that is given after the end starts at once.
 * - A handler that never ends keeps `fn` from starting. There are two exceptions: an interceptor that answers without
 *   awaiting `next` ends the call, and on Cloudflare Workers `fn` starts at most 25 s after the call has ended.
 * - If the call has a transaction, `fn` runs after the commit or rollback, and `context.transaction` and
 *   `transactionOf` throw. `code` is also set if the answer to the commit was lost, although the writes may exist.
 * - `server.close()` waits up to 10 s for such calls after its grace period, unless `graceMs` is 0, and reports those
 *   that are left to `onError`. `server.drain()` does not wait. A closed server accepts no calls from `fn` either.
 *   Allow those 10 s before your host kills the process.
 * - To close the server from `fn`, write `() => void server.close()`. If `fn` returns or awaits that promise, the two
 *   wait for each other for 10 s.
 * - Cloudflare Workers keep the request running for `fn`, for up to 30 s after the response. On other serverless hosts,
 *   give the host's `waitUntil` a promise that `fn` resolves.
 *
 * @param context a handler's second argument, or a server interceptor's request
 * @throws TypeError for any other `context`, such as a mock, or if `fn` is not a function
 * @example
 * ```ts
 * let tokens = 0;
 * afterCall(context, () => billing.record({ answerId, tokens }));
 * ```
 */
export function afterCall(context: Context | InterceptorRequest, fn: (ended: EndedCall) => unknown): void {
  const call = interceptedCallOf(context) ?? serverCallOf(context);
  if (call === undefined) {
    throw new TypeError(
      "afterCall needs a handler's context or a server interceptor's request. " +
        "A copy or a mock of a context has no end: in a test, call the handler through memory()",
    );
  }
  if (typeof fn !== "function") throw new TypeError(`afterCall needs a function, got ${describeValue(fn)}`);
  call.core.afterCalls.add(call, fn);
}
