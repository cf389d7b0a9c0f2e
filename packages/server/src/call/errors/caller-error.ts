// Tested in packages/conformance/test/guarantees/9-unexpected-errors.test.ts.
import { type Code, isRpcError, RpcError } from "@pipit/core";
import { errorIdOf, isFromCall, isPrintableError, originOf, withErrorId, wrapsFault } from "@pipit/core/internal";
import { attempt } from "../../validation/members.ts";
import { asPassedOn, isFaultWithCause, resumable } from "../handler-error.ts";
import { isJdkException } from "./jdk-exception.ts";
import { filterMetadata } from "../metadata/response-metadata.ts";
import type { ServerCall } from "../server-call.ts";

/** The codes of an outage or overload, on which the caller's retries depend. Others are about a request that it never made. */
const outageCodes: readonly Code[] = ["unavailable", "deadline_exceeded", "resource_exhausted"];

/** How deep an abort may lie in a chain of causes, which may be a cycle. */
const maxCauses = 4;

/** Converts a value thrown by a handler to the caller's error. Reports unexpected errors to `onError`. */
export function toCallerError(call: ServerCall, thrown: unknown): RpcError {
  const reply = mapAndReport(call, call.core.drainSignals.unwrap(call, thrown));
  // Handlers often reword the error of a nested call, so that only its code shows where it came from.
  const isPassedOn = call.hasNestedFailure(reply.code) || (isRpcError(thrown) && thrown.record !== undefined);
  return isPassedOn ? asPassedOn(reply) : reply;
}

/**
 * An `RpcError` created by the handler is sent unchanged, unless it only wraps a fault. Anything else is a bug: the caller gets `internal` and an id,
 * but no message or stack, which may be confidential.
 *
 * An `RpcError` from a nested call keeps only the code of an outage. Its message names internal
 * addresses, so it is only logged.
 */
function mapAndReport(call: ServerCall, thrown: unknown): RpcError {
  if (!isRpcError(thrown) || thrown.record !== undefined) return hideAndReport(call, thrown);
  const origin = thrown === call.cancelled ? undefined : originOf(thrown);
  if (origin !== undefined && isPrivate(call, thrown, origin.thrown)) return hideOrigin(call, thrown, origin.thrown);
  if (!call.hasReportedError && isFaultWithCause(thrown) && thrown !== call.cancelled && !isAbort(call, thrown.cause))
    call.core.reportError(call, thrown, call.core.createId());
  // A copy made by `RpcError.with` has the nested call's `handled`, which does not apply to this call.
  return isFromCall(thrown) ? RpcError.with(thrown, thrown.message, { handled: "yes" }) : thrown;
}

/** Reports an unexpected error or that of a nested call. Returns an error that has only a code and the report's id. */
function hideAndReport(call: ServerCall, thrown: unknown): RpcError {
  // A nested call that has inherited the deadline may fail before this call's timer fires.
  const explanation = isTimeout(thrown) ? call.explainMethodTimeout() : undefined;
  if (explanation !== undefined) return new RpcError("deadline_exceeded", explanation);
  const code = isRpcError(thrown) && outageCodes.includes(thrown.code) ? thrown.code : "internal";
  const isSilent = isAbort(call, thrown);
  // Every retry gets a stored error, so it must name no id that is not in the log.
  if (isSilent && call.claim?.storesErrors() === true)
    return new RpcError(
      code,
      "The handler failed, because an attempt with this idempotency key was cancelled or timed out",
    );
  // With a backend's id, the caller's error leads to the cause in one search.
  const id = (isRpcError(thrown) ? errorIdOf(thrown) : undefined) ?? call.core.createId();
  if (!isSilent) call.core.reportError(call, thrown, id);
  return new RpcError(code, withErrorId("The handler failed", id));
}

/** Whether the caller must not read the text that `RpcError.from` or `RpcError.forward` has taken from `origin`. */
function isPrivate(call: ServerCall, error: RpcError, origin: unknown): boolean {
  return wrapsFault(error) || (isRpcError(origin) && isJdkException(call.method, origin));
}

/** Reports `origin`, and returns `error` without the text, details and trailers that it has from there. */
function hideOrigin(call: ServerCall, error: RpcError, origin: unknown): RpcError {
  const hidden = hideAndReport(call, origin);
  const nested = isRpcError(origin) ? origin : undefined;
  if (nested?.raisedBy === "token service") return resumable(call, hidden);
  return new RpcError(error.code, hidden.message, {
    error: error.error,
    data: error.error === undefined ? undefined : error.data,
    details: error.details === nested?.details ? undefined : error.details,
    metadata:
      error.metadata &&
      filterMetadata(error.metadata, (name, value) => !nested?.metadata?.getAll(name).includes(value)),
    handled: error.handled,
    retryAfterMs: error.retryAfterMs,
  });
}

function isTimeout(thrown: unknown): boolean {
  return isRpcError(thrown) && thrown.code === "deadline_exceeded";
}

/** Whether an error only repeats that the call was cancelled or has timed out, which a nested call may notice first. */
export function isAbort(call: ServerCall, thrown: unknown, causesLeft: number = maxCauses): boolean {
  if (!isPrintableError(thrown)) return false;
  const { name, code } = thrown as Error & { readonly code?: unknown };
  const isItself =
    call.cancelled === undefined
      ? isTimeout(thrown) && call.remainingMs() === 0
      : thrown === call.cancelled ||
        name === "AbortError" ||
        code === "ERR_CHANNEL_CLOSED" ||
        isTimeout(thrown) ||
        (isRpcError(thrown) && code === "cancelled");
  return (
    isItself ||
    (causesLeft > 0 &&
      isAbort(
        call,
        attempt(() => thrown.cause),
        causesLeft - 1,
      ))
  );
}
