import { type CallRecord, type Handled, RpcError } from "@pipit/core";
import { untraced } from "@pipit/core/internal";

/** The details that a call's error carries. */
export interface FailedCall {
  /** Address of the last attempt; the client's target when none was made. */
  readonly target: string;
  /** Number of the last attempt; 0 when none was made. */
  readonly attempt: number;
  /** Whether the registry's record of the address is stale: last known good, but no longer confirmed. */
  readonly stale?: boolean;
  /** Whether to suggest `waitForReady` in the error message, because the call could have waited for a server. */
  readonly mayWait?: boolean;
  readonly handled: Handled;
  readonly record: CallRecord;
}

/** Builds the error that a caller gets: what went wrong, then the method, address, attempt and elapsed time. */
export function callError(cause: RpcError, call: FailedCall): RpcError {
  const { target, attempt, stale, mayWait, handled, record } = call;
  const { service, method, elapsedMs } = record;
  const remark = stale
    ? "; the registry can no longer confirm this server, its record is stale"
    : mayWait
      ? "; the call option waitForReady makes calls wait for a server that is starting"
      : "";
  const message = `${cause.message}${remark}${detailsSuffix(call)}`;
  return untraced(() =>
    RpcError.with(cause, message, { target, service, method, attempt, elapsedMs, handled, record }),
  );
}

/** The message of an error from {@link callError}, without the suffix that names method, address and time. */
export function messageWithoutDetails(error: RpcError): string {
  const { message, target, attempt, record } = error;
  if (target === undefined || attempt === undefined || record === undefined) return message;
  const end = detailsSuffix({ target, attempt, record });
  return message.endsWith(end) ? message.slice(0, -end.length) : message;
}

function detailsSuffix({ target, attempt, record }: Pick<FailedCall, "target" | "attempt" | "record">): string {
  const tries = attempt === 0 ? "not sent" : `attempt ${attempt}`;
  const tag = record.tag === undefined ? "" : ` with tag "${record.tag}"`;
  return ` (${record.service}/${record.method}${tag} at ${target}, ${tries}, ${formatMs(record.elapsedMs)})`;
}

/** The error of a call that ended before its first attempt. */
export function unsentError(cause: RpcError, record: CallRecord): RpcError {
  return callError(cause, { target: record.target, attempt: 0, handled: "no", record });
}

/** Builds the error of a call that failed with `failure`, then waited for a ready server until its deadline. */
export function neverReady(failure: RpcError): RpcError {
  return untraced(() => RpcError.with(failure, `No server was ready in time: ${failure.message}`, {}));
}

/** The error of a call whose signal was aborted. */
export function callerCancelled(reason: unknown): RpcError {
  return new RpcError("cancelled", "Cancelled by the caller", { cause: reason });
}

/** The error of a call that cannot start, because the client is closed or the deadline has passed. */
export function notStarted(isClosed: boolean): RpcError {
  return isClosed
    ? new RpcError("unavailable", "The client is closed", { handled: "no" })
    : new RpcError("deadline_exceeded", "The deadline passed before the call was sent", { handled: "no" });
}

/** Formats a duration in whole milliseconds, with one decimal below 10 ms. */
function formatMs(ms: number): string {
  return ms < 10 ? `${Math.round(ms * 10) / 10} ms` : `${Math.round(ms)} ms`;
}
