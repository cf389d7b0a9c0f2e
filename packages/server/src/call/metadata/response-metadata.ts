// Tested in test/integration/forward/forward-metadata.test.ts.
import { type IncomingCall, maxMetadataBytes, Metadata, RpcError } from "@pipit/core";
import { eachValue, spellingOf, isSealed, percentEncodeText, replayedTrailer, seal } from "@pipit/core/internal";

export const setCookie = "set-cookie";

const noNames: readonly string[] = [];

interface RespondingCall {
  readonly incoming: IncomingCall;
  readonly backendHeaders: Metadata | undefined;
  readonly backendTrailers: Metadata | undefined;
  readonly core: { reportSideError(call: RespondingCall, error: unknown): void };
}

/** The headers or trailers that a server has created for one call. No other call may send them. */
export class CallMetadata extends Metadata {
  #cookies: Set<string | Uint8Array> | undefined;

  override set(name: string, value: string | Uint8Array): this {
    super.set(name, value);
    return this.#recordCookie(name, value);
  }

  override append(name: string, value: string | Uint8Array): this {
    super.append(name, value);
    return this.#recordCookie(name, value);
  }

  /** Whether the call has ever set this cookie. A cached copy may still hold a cookie that the call has replaced. */
  hasSetCookie(value: string | Uint8Array): boolean {
    return this.#cookies?.has(value) === true;
  }

  #recordCookie(name: string, value: string | Uint8Array): this {
    if (name.toLowerCase() === setCookie) (this.#cookies ??= new Set()).add(value);
    return this;
  }
}

/** The response headers and trailers of a call. Most calls have neither, and so no instance. */
export class ResponseMetadata {
  readonly #call: RespondingCall;
  /** Sealed once they are sent. */
  headers: Metadata | undefined;
  trailers: Metadata | undefined;
  /** Whether a reply store, here or behind `forward`, has answered this call's own idempotency key with an error. */
  isReplay = false;

  constructor(call: RespondingCall) {
    this.#call = call;
  }

  /** Sends the headers, once. @throws RpcError if the server's own are too large */
  sendHeaders(evenIfEmpty: boolean): void {
    const { headers } = this;
    if (headers === undefined || isSealed(headers)) return;
    const { incoming, backendHeaders } = this.#call;
    const { sendable, droppedNames } = sendablePart(headers, backendHeaders, incoming);
    if (sendable.size > 0 || evenIfEmpty) incoming.sendMetadata(checkedSize("Reply metadata", sendable, incoming));
    seal(headers);
    this.#reportDropped("header", droppedNames);
  }

  /** Sends the headers of a failing call, unless they are empty, were sent already, or cannot be sent. */
  sendHeadersBeforeError(): void {
    const { headers } = this;
    if (headers === undefined || headers.size === 0 || isSealed(headers)) return;
    const { incoming, backendHeaders } = this.#call;
    const { sendable } = sendablePart(headers, backendHeaders, incoming);
    try {
      // They are not sealed, since the handler of a cancelled call may still be running and set some.
      incoming.sendMetadata(checkedSize("Reply metadata", sendable, incoming));
    } catch {
      // The error must still reach the caller.
    }
  }

  /** The trailers of a successful call; undefined if there are none. @throws RpcError if the server's own are too large */
  trailersToSend(): Metadata | undefined {
    const { trailers } = this;
    if (trailers === undefined || trailers.size === 0) return undefined;
    const { incoming, backendTrailers } = this.#call;
    const { sendable, droppedNames } = sendablePart(trailers, backendTrailers, incoming);
    this.#reportDropped("trailer", droppedNames);
    return checkedSize("Trailers", sendable, incoming);
  }

  #reportDropped(kind: "header" | "trailer", names: readonly string[]): void {
    if (names.length === 0) return;
    const list = [...new Set(names)].map((name) => `"${name}"`).join(", ");
    const text =
      `Dropped the backend's ${kind} ${list}: the caller's protocol reserves the name, needs the suffix -bin for bytes, ` +
      `or carries at most ${limitOf(this.#call.incoming)} bytes (maxMetadataBytes)`;
    this.#call.core.reportSideError(this.#call, new TypeError(text));
  }
}

/** Merges an error's metadata with the call's trailers. Drops what exceeds the limit, so that the error is sent. */
export function trailersWith(
  error: RpcError,
  response: ResponseMetadata | undefined,
  { incoming, backendTrailers }: RespondingCall,
): Metadata | undefined {
  const trailers = response?.trailers;
  const metadata = withoutProxyHeaders(error);
  const all = trailers && metadata ? addMetadata(new Metadata(trailers), metadata) : (trailers ?? metadata);
  const sendable = all && sendablePart(all, backendTrailers, incoming).sendable;
  const fitting = [sendable, trailers].find((each) => each !== undefined && each.byteLength <= limitOf(incoming));
  const hasForeignMark = fitting?.has(replayedTrailer) === true && response?.isReplay !== true;
  return hasForeignMark ? filterMetadata(fitting, (name) => name !== replayedTrailer) : fitting;
}

/** An error's metadata without the headers of a backend proxy's error page, such as its cookies and upstream names. */
function withoutProxyHeaders({ metadata, proxyHeaders }: RpcError): Metadata | undefined {
  if (metadata === undefined || proxyHeaders === undefined) return metadata;
  const own = filterMetadata(metadata, (name, value) => !proxyHeaders.getAll(name).includes(value));
  return own.size > 0 ? own : undefined;
}

/** Returns response headers or trailers. @throws RpcError `internal` if they exceed the size limit */
function checkedSize(what: string, metadata: Metadata, incoming: IncomingCall): Metadata {
  const { byteLength } = metadata;
  if (byteLength <= limitOf(incoming)) return metadata;
  throw new RpcError("internal", `${what} of ${byteLength} bytes: at most ${limitOf(incoming)} can be sent`);
}

/**
 * Returns the headers or trailers of a forwarded call as the caller's protocol can carry them. The backend's work is
 * done, so its values must not fail the call: text is percent-encoded if need be, and what is still refused is dropped.
 * The gateway's own values, such as the cookie of a logout, all stay, and get their space first.
 */
function sendablePart(
  metadata: Metadata,
  ofBackend: Metadata | undefined,
  incoming: IncomingCall,
): { readonly sendable: Metadata; readonly droppedNames: readonly string[] } {
  if (ofBackend === undefined) return { sendable: metadata, droppedNames: noNames };
  const isOwn = (name: string, value: string | Uint8Array): boolean => !ofBackend.getAll(name).includes(value);
  let freeBytes = limitOf(incoming) - filterMetadata(metadata, isOwn).byteLength;
  const sendable = new Metadata();
  const droppedNames: string[] = [];
  for (const [name, value] of eachValue(metadata)) {
    if (isOwn(name, value)) {
      sendable.append(spellingOf(metadata, name), value);
      continue;
    }
    const carried = carriedValue(name, value, incoming);
    const byteLength = carried === undefined ? Infinity : new Metadata().set(name, carried).byteLength;
    if (carried === undefined || byteLength > freeBytes) droppedNames.push(name);
    else {
      freeBytes -= byteLength;
      sendable.append(spellingOf(metadata, name), carried);
    }
  }
  return { sendable, droppedNames };
}

/** Returns a value that the caller's protocol accepts: `value` itself, its percent-encoded text, or undefined. */
function carriedValue(name: string, value: string | Uint8Array, call: IncomingCall): string | Uint8Array | undefined {
  if (call.canSendMetadata?.(name, value) !== false) return value;
  const encoded = typeof value === "string" ? percentEncodeText(value) : value;
  return call.canSendMetadata(name, encoded) ? encoded : undefined;
}

/**
 * Like `to.setAll(from)`, but keeps the cookies of `to`, because each `set-cookie` is a header of its own
 * (RFC 6265, section 3). Adds no cookie twice.
 */
export function addMetadata(to: Metadata, from: Metadata): Metadata {
  if (!from.has(setCookie)) return to.setAll(from);
  const cookies = new Set([...to.getAll(setCookie), ...from.getAll(setCookie)]);
  to.setAll(from).delete(setCookie);
  for (const cookie of cookies) to.append(setCookie, cookie);
  return to;
}

/** Returns a copy with the values for which `isKept` is true, in their order. */
export function filterMetadata(
  metadata: Metadata,
  isKept: (name: string, value: string | Uint8Array) => boolean,
): Metadata {
  const kept = new Metadata();
  for (const [name, value] of eachValue(metadata))
    if (isKept(name, value)) kept.append(spellingOf(metadata, name), value);
  return kept;
}

function limitOf(incoming: IncomingCall): number {
  return incoming.maxMetadataBytes ?? maxMetadataBytes;
}
