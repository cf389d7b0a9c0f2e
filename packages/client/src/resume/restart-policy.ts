// The default `shouldRestart` of `resumeStream`. Tested in test/integration/client/resume-stream.test.ts.
import { type Clock, isRpcError, type RpcError } from "@pipit/core";
import { errorIdOf } from "@pipit/core/internal";

/** With a `retryAfterMs` of this or more, a server asks not to be called again. */
export const neverMs: number = 2 ** 31;

/** A token endpoint may be down for a moment, but a function that keeps failing probably means that the user has logged out. */
const maxCredentialFailures = 5;

/** With the default delays, ten restarts take two minutes, in which a database can fail over. More errors suggest a bug. */
const maxUnexpectedErrors = 10;

/**
 * After this long without an unexpected error, their count starts over. An item does not reset the count, because a
 * broken handler may send a snapshot before each error.
 */
const quietMs = 300_000;

/** A call of a resumed stream that has ended with an error. */
interface FailedCall {
  readonly error: RpcError;
  /** The number of failed calls since the last item, from 1. */
  readonly failures: number;
  readonly startMs: number;
  /** Whether this was the stream's first call, and not a restart. */
  readonly isFirst: boolean;
}

/** Creates the function that decides, for one stream, whether another call follows a failed one. */
export function restartPolicy(clock: Clock): (call: FailedCall) => boolean {
  let credentialFailures = 0;
  let unexpectedErrors = 0;
  // The start of the first call after the last unexpected error. Otherwise, a long backoff would count as quiet time.
  let quietSinceMs: number | undefined;
  return ({ error, failures, startMs, isFirst }) => {
    quietSinceMs ??= startMs;
    const lacksCredentials = error.raisedBy === "credentials";
    if (failures === 1 || !lacksCredentials) credentialFailures = 0;
    if (lacksCredentials) {
      // A function that gets its token by a call says exactly why it failed.
      return isRpcError(error.cause) ? isTransient(error.cause) : ++credentialFailures <= maxCredentialFailures;
    }
    // In the first call, a 404 page means a wrong URL. Later, the proxy has dropped the route of a stopped server.
    if (error.raisedBy === "404 page") return !isFirst;
    if (isTransient(error)) return true;
    if (!isUnexpected(error)) return false;
    if (clock.now() - quietSinceMs > quietMs) unexpectedErrors = 0;
    quietSinceMs = undefined;
    return ++unexpectedErrors <= maxUnexpectedErrors;
  };
}

function isTransient({ code, error, retryAfterMs, raisedBy }: RpcError): boolean {
  if (error !== undefined || (retryAfterMs ?? 0) >= neverMs) return false;
  if (code === "resource_exhausted") return retryAfterMs !== undefined;
  return code === "unavailable" || code === "deadline_exceeded" || raisedBy === "failing proxy";
}

/**
 * Whether a server has logged the error as unexpected. An error that a handler throws on purpose has no id. A gateway
 * sends `unknown` for the exception of a third-party backend.
 */
function isUnexpected(failure: RpcError): boolean {
  const { code, error, retryAfterMs = 0 } = failure;
  if (error !== undefined || retryAfterMs >= neverMs) return false;
  return (code === "internal" || code === "unknown") && errorIdOf(failure) !== undefined;
}
