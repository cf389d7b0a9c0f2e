import { type Method, RpcError } from "@pipit/core";
import { fieldOf } from "@pipit/grpc/internal";
import { errorToJson } from "../../rules/errors.ts";
import { ConnectHeader } from "../../rules/headers.ts";
import { failureReport, isPipitClient } from "./http-call.ts";

/*
 * HTTP/1.1 cannot announce a shutdown, and a proxy passes a 503 on instead of trying another server. So a draining
 * server refuses a request only where that fails no call. It serves the others, and closes their connections.
 */

/** How long a client behind a proxy should wait before it retries, in ms. Until then it may reach this server again. */
const pushbackMs = 500;

/**
 * How long a client must be silent, in ms, before a draining connection closes. A request that crosses the close is lost,
 * and only a {@link closingResponse} can prove to its client that it did not run.
 */
export const quietMs = 500;

/** Matches the name of a request header that only browsers or proxies send. */
const ofBrowserOrProxy = /^(?:origin|via|forwarded|x-forwarded-.*|x-envoy-.*)$/;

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

/**
 * The response to send unasked before a shutdown closes an idle connection. A request that crosses the close gets it as a
 * refusal, and is retried. A client without a request discards it. Undefined unless the connection comes directly from
 * a Pipit client: browsers resend such a request themselves, and a proxy may have tried it on another server before.
 *
 * @param rawHeaders those of the connection's last request
 */
export function closingResponse(rawHeaders: readonly string[]): string | undefined {
  const request = rawHeaders.map((text, i) => (i % 2 === 0 ? text.toLowerCase() : text));
  if (!isPipitClient(request) || !isDirect(request)) return undefined;
  if (request.some((name, i) => i % 2 === 0 && ofBrowserOrProxy.test(name))) return undefined;
  const error = shutdownRefusal(request);
  const body = JSON.stringify(errorToJson({ code: error.code, message: error.message, details: [] }));
  const fields = ["connection", "close", "content-type", "application/json", "content-length", String(body.length)];
  fields.push(ConnectHeader.draining, "1", ...failureReport(request, error, true));
  const lines = fields.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  return `HTTP/1.1 503 Service Unavailable\r\n${lines.join("")}\r\n${body}`;
}
