import { type IncomingCall, maxMetadataBytes, Metadata, RpcError } from "@pipit/core";
import { eachValue, isSealed } from "@pipit/core/internal";

/** Sends the response headers of a failing call, unless they are empty, were sent already, or cannot be sent. */
export function sendBeforeError(metadata: Metadata | undefined, incoming: IncomingCall): void {
  if (metadata === undefined || metadata.size === 0 || isSealed(metadata)) return;
  try {
    // They are not sealed, since the handler of a cancelled call may still be running and set some.
    incoming.sendMetadata(checkedSize("Reply metadata", metadata, incoming));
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
  let own: Metadata | undefined;
  for (const [name, value] of eachValue(metadata)) {
    if (!proxyHeaders.getAll(name).includes(value)) (own ??= new Metadata()).append(name, value);
  }
  return own;
}

/** Returns response headers or trailers. @throws RpcError `internal` if they exceed the size limit */
export function checkedSize(what: string, metadata: Metadata, incoming: IncomingCall): Metadata {
  const { byteLength } = metadata;
  if (byteLength <= limitOf(incoming)) return metadata;
  throw new RpcError("internal", `${what} of ${byteLength} bytes: at most ${limitOf(incoming)} can be sent`);
}

function limitOf(incoming: IncomingCall): number {
  return incoming.maxMetadataBytes ?? maxMetadataBytes;
}
