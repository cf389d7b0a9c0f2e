// Tested in test/integration/browser/mounted.test.ts and test/integration/browser/upgrade.test.ts.
import { type IncomingCall, Metadata, type Method } from "@pipit/core";
import { methodPath, warningPerMethod } from "@pipit/core/internal";
import { fieldOf } from "@pipit/grpc/internal";

const warning = /* @__PURE__ */ warningPerMethod("PipitWarning");

/** Browsers send `origin` with a POST, and `sec-fetch-site` also with a GET. A script cannot remove either. */
export function isBrowser(requestFields: readonly string[]): boolean {
  return (fieldOf(requestFields, "origin") ?? fieldOf(requestFields, "sec-fetch-site")) !== undefined;
}

/**
 * Returns the trailers that the client of an HTTP request may see. A browser stores no cookie from trailers, and would
 * pass its value to the page's script in spite of `HttpOnly`.
 */
export function sendableTrailers(
  method: Method,
  trailers: Metadata | undefined,
  requestFields: readonly string[],
): Metadata | undefined {
  if (trailers === undefined || !isBrowser(requestFields)) return trailers;
  return withoutCookies(method, trailers, "browsers take no cookies from trailers or errors. Use replyMetadata");
}

/**
 * Removes `set-cookie` from the response headers and trailers of a call on a WebSocket. A browser would not store the
 * cookie, and would pass its value to the page's script in spite of `HttpOnly`.
 */
export function withholdCookies(call: IncomingCall): void {
  // oxlint-disable-next-line typescript/unbound-method -- each is called on `call`
  const { method, sendMetadata, reply, end, fail } = call;
  const why = "a WebSocket cannot set cookies. Call this method over HTTP, such as with createFetchClient";
  call.sendMetadata = (headers) => sendMetadata.call(call, withoutCookies(method, headers, why));
  call.reply = (message, trailers, retries) =>
    reply.call(call, message, withoutCookies(method, trailers, why), retries);
  call.end = (trailers, retries) => end.call(call, withoutCookies(method, trailers, why), retries);
  call.fail = (error, trailers, retries) => fail.call(call, error, withoutCookies(method, trailers, why), retries);
}

/** Returns `metadata` without `set-cookie`. Warns once per method, with the reason `why`. */
function withoutCookies<M extends Metadata | undefined>(method: Method, metadata: M, why: string): M | Metadata {
  if (metadata?.has("set-cookie") !== true) return metadata;
  if (!warning.wasEmitted(method)) {
    warning.emit(method, `The set-cookie of ${methodPath(method)} was not sent, because ${why}`);
  }
  const copy = new Metadata(metadata);
  copy.delete("set-cookie");
  return copy;
}
