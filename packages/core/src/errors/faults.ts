// Which errors of another service a caller may read, through `forward` and `RpcError.forward`. Tested in:
// - packages/conformance/test/guarantees/9-unexpected-errors.test.ts
// - test/integration/forward/forward.test.ts
import type { Code } from "./code.ts";
import { isRpcError, originOf, type RpcError } from "./rpc-error.ts";
import { isSubscriptionExpiry } from "./subscription-expired.ts";

/** The codes of a failure of the server, and not of the request. Over HTTP, their status is 500 or more. */
export const faultCodes: readonly Code[] = [
  "unknown",
  "internal",
  "unimplemented",
  "unavailable",
  "deadline_exceeded",
  "data_loss",
];

/**
 * Frameworks reject calls with these codes, before a handler runs. Dubbo then sends a stack trace or its address, and
 * Pipit describes the backend's side of an incompatible contract.
 */
const rejectionCodes: readonly Code[] = ["invalid_argument", "resource_exhausted", "failed_precondition"];

/** Whether the backend meant an error for the caller. Any other error is a fault, whose text may be confidential. */
export function isAnswer(failure: RpcError): boolean {
  const { code, handled, serverMessage, error, details, retryAfterMs, raisedBy } = failure;
  if (raisedBy === "token service") return false;
  if (error !== undefined) return true;
  // Proxies and Java servers put addresses and stack traces into the text of a fault.
  if (serverMessage === undefined || raisedBy === "JSON page" || faultCodes.includes(code)) return false;
  if (handled !== "no" || !rejectionCodes.includes(code)) return true;
  // Validation issues and a delay are meant for the caller.
  return retryAfterMs !== undefined || (details?.length ?? 0) > 0;
}

/** Whether `RpcError.from` or `RpcError.forward` has taken an error's text from a fault, so that only the log may show it. */
export function wrapsFault(error: RpcError): boolean {
  const origin = originOf(error);
  if (origin === undefined) return false;
  const { thrown } = origin;
  if (!isRpcError(thrown)) return faultCodes.includes(error.code);
  // The caller recognizes an expiry by its message.
  if (isSubscriptionExpiry(thrown)) return false;
  return !isAnswer(thrown) || thrown.raisedBy === "JDK exception";
}
