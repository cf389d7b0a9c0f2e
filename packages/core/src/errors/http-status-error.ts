import { codeOfHttpStatus } from "./code.ts";
import { Metadata } from "../metadata/metadata.ts";
import { RpcError, type RpcErrorOptions } from "./rpc-error.ts";

/** The error for an HTTP response that is not in the call's protocol, such as a proxy's error page. */
export function httpStatusError(status: number, message: string, options?: RpcErrorOptions): RpcError {
  // Statuses 501 and 505 say that the proxy does not support the request, which waiting will not change.
  const isOutage = status === 408 || (status >= 500 && status !== 501 && status !== 505);
  const raisedBy = isOutage ? "failing proxy" : status === 404 ? "404 page" : undefined;
  // A copy, since a handler may add entries of its own to the error's metadata.
  const proxyHeaders = options?.metadata && new Metadata(options.metadata);
  return new RpcError(codeOfHttpStatus(status), message, { ...options, raisedBy, proxyHeaders, httpStatus: status });
}
