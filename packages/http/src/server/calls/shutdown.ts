import { type Method, RpcError } from "@pipit/core";
import { fieldOf } from "@pipit/grpc/internal";
import { isPipitClient } from "./http-call.ts";

/*
 * HTTP/1.1 cannot announce a shutdown, and a proxy passes a 503 on instead of trying another server. So a draining
 * server refuses a request only where that fails no call. It serves the others, and closes their connections.
 */

/** How long a client behind a proxy should wait before it retries, in ms. Until then it may reach this server again. */
const pushbackMs = 500;

const refusals = new WeakSet<RpcError>();

/** The error of a call that does not run because its server is shutting down. @param fields the request's headers */
export function shutdownRefusal(fields: readonly string[]): RpcError {
  const retryAfterMs = isPipitClient(fields) && !isDirect(fields) ? pushbackMs : undefined;
  const error = new RpcError("unavailable", "The server is shutting down", { retryAfterMs });
  refusals.add(error);
  return error;
}

/** Whether {@link shutdownRefusal} made this error. */
export function isShutdownRefusal(error: RpcError): boolean {
  return refusals.has(error);
}

/** Whether the sender of a request retries it after a {@link shutdownRefusal}. One-way calls do not wait for it. */
export function retriesRefusal(fields: readonly string[], method: Method | undefined): boolean {
  return method?.kind !== "oneway" && isPipitClient(fields);
}

/**
 * Whether a request seems to have come without a proxy, so that its client chooses the next server. Pipit's clients
 * send `connection: keep-alive`, which a proxy must remove (RFC 9110, section 7.6.1).
 */
export function isDirect(fields: readonly string[]): boolean {
  return fieldOf(fields, "connection")?.toLowerCase() === "keep-alive";
}
