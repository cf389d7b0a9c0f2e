import { RpcError } from "@pipit/core";
import { messageOf, warn } from "@pipit/core/internal";

/** The codes and names with which Node's streams and the Fetch API report that the client has disconnected. */
const disconnects = new Set<unknown>(["ECONNRESET", "ERR_STREAM_PREMATURE_CLOSE", "AbortError"]);

/**
 * Converts the error with which a host has failed a request's body into the error for the caller. Returns undefined if
 * the client has disconnected.
 */
export function errorOfFailedBody(cause: unknown): RpcError | undefined {
  const { code, name, status, statusCode } = Object(cause) as Record<string, unknown>;
  if (disconnects.has(code) || disconnects.has(name)) return undefined;
  if (status === 413 || statusCode === 413) {
    const text = `The request exceeds the host's body size limit: ${messageOf(cause)}`;
    return new RpcError("resource_exhausted", text, { raisedBy: "size limit" });
  }
  // Unlike the message of a 413, this one was not written for clients.
  warn(new Error(`The host failed to deliver a request body: ${messageOf(cause)}`, { cause }));
  return new RpcError("unknown", "The host failed to deliver the request body. The server's log has the reason");
}
