// The error for a request that its schema has rejected. After a gateway, or an interceptor that builds a new error, only
// its message tells it from a handler's own, so its form is specified in docs/spec/wire-protocol.md, and must not change.
import { RpcError, type ErrorDetail } from "./rpc-error.ts";

/** Creates the error for an invalid request. `issuesText` starts with the path of the first issue. */
export function invalidRequestError(issuesText: string, detail: ErrorDetail): RpcError {
  return new RpcError("invalid_argument", `Request ${issuesText}`, { details: [detail] });
}

/** Whether this server or another has made `error` with {@link invalidRequestError}. */
export function isInvalidRequestError({ code, error, message, serverMessage = message }: RpcError): boolean {
  return code === "invalid_argument" && error === undefined && /^Request \$[.[:]/.test(serverMessage);
}
