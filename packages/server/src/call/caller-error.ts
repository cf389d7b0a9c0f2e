// Tested in packages/conformance/test/guarantees/9-unexpected-errors.test.ts.
import { isRpcError, RpcError } from "@pipit/core";
import { isError } from "@pipit/core/internal";
import { asPassedOn, mapHandlerError } from "./handler-error.ts";
import type { ServerCall } from "./server-call.ts";

/** Converts a value thrown by a handler to the caller's error. Reports unexpected errors to `onError`. */
export function toCallerError(call: ServerCall, thrown: unknown): RpcError {
  const reply = mapAndReport(call, thrown);
  // Handlers often reword the error of a nested call, so that only its code shows where it came from.
  const isPassedOn = call.hasNestedFailure(reply.code) || (isRpcError(thrown) && thrown.record !== undefined);
  return isPassedOn ? asPassedOn(reply) : reply;
}

function mapAndReport(call: ServerCall, thrown: unknown): RpcError {
  const { core } = call;
  const { reply, unexpected, id } = mapHandlerError(core.drainSignals.unwrap(call, thrown), () => core.createId());
  if (!unexpected) return reply;
  // Handlers commonly throw after a cancellation or at the deadline, which a nested call may hit first.
  if (call.cancelled !== undefined || isOwnDeadline(call, thrown)) {
    if (call.claim?.storesErrors() !== true) return reply;
    // Every retry gets a stored error, so it must name no id that is not in the log.
    if (isAbort(call, thrown)) {
      const text = "The handler failed, because an attempt with this idempotency key was cancelled or timed out";
      return new RpcError(reply.code, text);
    }
  }
  core.reportError(call, thrown, id);
  return reply;
}

function isOwnDeadline(call: ServerCall, thrown: unknown): boolean {
  return isRpcError(thrown) && thrown.code === "deadline_exceeded" && call.remainingMs() === 0;
}

/** Whether an error of a cancelled or timed-out call only repeats that fact. */
function isAbort(call: ServerCall, thrown: unknown): boolean {
  if (isRpcError(thrown) && (thrown.code === "cancelled" || thrown.code === "deadline_exceeded")) return true;
  return isError(thrown) && (thrown.name === "AbortError" || thrown.cause === call.cancelled);
}
