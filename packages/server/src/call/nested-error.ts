// Which errors of another service a caller may read, through `forward` and `RpcError.forward`. Tested in:
// - test/integration/forward/forward.test.ts
// - test/integration/forward/forward-java.test.ts
import type { Code, RpcError } from "@pipit/core";
import { faultCodes } from "./handler-error.ts";

/**
 * Frameworks reject calls with these codes, before a handler runs. Dubbo then sends a stack trace or its address, and
 * Pipit describes the backend's side of an incompatible contract.
 */
const rejectionCodes: readonly Code[] = ["invalid_argument", "resource_exhausted", "failed_precondition"];

/** Whether the backend meant an error for the caller. Any other error is a fault, whose text may be confidential. */
export function isAnswer({ code, handled, serverMessage, error, details, retryAfterMs, raisedBy }: RpcError): boolean {
  if (raisedBy === "token service") return false;
  if (error !== undefined) return true;
  // Proxies and Java servers put addresses and stack traces into the text of a fault.
  if (serverMessage === undefined || raisedBy === "JSON page" || faultCodes.includes(code)) return false;
  if (handled !== "no" || !rejectionCodes.includes(code)) return true;
  // Validation issues and a delay are meant for the caller.
  return retryAfterMs !== undefined || (details?.length ?? 0) > 0;
}
