import { type IncomingCall, maxMetadataBytes, Metadata, RpcError } from "@pipit/core";
import { eachValue, isSealed, methodPath, warningPerMethod } from "@pipit/core/internal";

const warning = /* @__PURE__ */ warningPerMethod();

/**
 * Sends the response headers of a failing call, unless they are empty, were sent already, or cannot be sent.
 *
 * @param ofBackend those of a forwarded call's backend. See {@link sendablePart}
 */
export function sendBeforeError(
  metadata: Metadata | undefined,
  ofBackend: Metadata | undefined,
  incoming: IncomingCall,
): void {
  if (metadata === undefined || metadata.size === 0 || isSealed(metadata)) return;
  try {
    const sendable = ofBackend === undefined ? metadata : sendablePart(metadata, ofBackend, incoming, false);
    // They are not sealed, since the handler of a cancelled call may still be running and set some.
    incoming.sendMetadata(checkedSize("Reply metadata", sendable, incoming));
  } catch {
    // The error must still reach the caller.
  }
}

/** Merges an error's metadata with the call's trailers. Drops what exceeds the limit, so that the error is sent. */
export function trailersWith(
  error: RpcError,
  trailers: Metadata | undefined,
  incoming: IncomingCall,
): Metadata | undefined {
  const metadata = withoutProxyHeaders(error);
  const all = trailers && metadata ? new Metadata(trailers).setAll(metadata) : (trailers ?? metadata);
  return [all, trailers].find((each) => each !== undefined && each.byteLength <= limitOf(incoming));
}

/** An error's metadata without the headers of a backend proxy's error page, such as its cookies and upstream names. */
function withoutProxyHeaders({ metadata, proxyHeaders }: RpcError): Metadata | undefined {
  if (metadata === undefined || proxyHeaders === undefined) return metadata;
  const own = filterMetadata(metadata, (name, value) => !proxyHeaders.getAll(name).includes(value));
  return own.size > 0 ? own : undefined;
}

/** Returns response headers or trailers. @throws RpcError `internal` if they exceed the size limit */
export function checkedSize(what: string, metadata: Metadata, incoming: IncomingCall): Metadata {
  const { byteLength } = metadata;
  if (byteLength <= limitOf(incoming)) return metadata;
  throw new RpcError("internal", `${what} of ${byteLength} bytes: at most ${limitOf(incoming)} can be sent`);
}

/**
 * Returns a forwarded call's response headers or trailers, without the backend's values that the caller's protocol
 * would refuse, since that would fail a call that the backend has run. The gateway's own values, such as the cookie
 * of a logout, are never dropped.
 *
 * @param warns whether to warn of a dropped value, once per method
 */
export function sendablePart(metadata: Metadata, ofBackend: Metadata, incoming: IncomingCall, warns = true): Metadata {
  const { method } = incoming;
  const isOwn = (name: string, value: string | Uint8Array): boolean => !ofBackend.getAll(name).includes(value);
  function drop(name: string, why: string): false {
    if (!warns || warning.wasEmitted(method)) return false;
    warning.emit(
      method,
      `The reply metadata "${name}" of ${methodPath(method)} was dropped, because ${why}. ` +
        "If callers do not need it, list the names that they need in forward's option replyMetadata",
    );
    return false;
  }
  const carried = filterMetadata(
    metadata,
    (name, value) =>
      incoming.canSendMetadata?.(name, value) !== false ||
      isOwn(name, value) ||
      drop(name, "the caller's protocol cannot carry it"),
  );
  if (carried.byteLength <= limitOf(incoming)) return carried;
  let freeBytes = limitOf(incoming) - filterMetadata(carried, isOwn).byteLength;
  return filterMetadata(carried, (name, value) => {
    if (isOwn(name, value)) return true;
    const { byteLength } = new Metadata().set(name, value);
    if (byteLength > freeBytes) return drop(name, "it exceeds limits.maxMetadataBytes");
    freeBytes -= byteLength;
    return true;
  });
}

/** Returns a copy with the values for which `isKept` is true, in their order. */
export function filterMetadata(
  metadata: Metadata,
  isKept: (name: string, value: string | Uint8Array) => boolean,
): Metadata {
  const kept = new Metadata();
  for (const [name, value] of eachValue(metadata)) if (isKept(name, value)) kept.append(name, value);
  return kept;
}

function limitOf(incoming: IncomingCall): number {
  return incoming.maxMetadataBytes ?? maxMetadataBytes;
}
