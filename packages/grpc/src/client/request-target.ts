import type { ByteTransport, ConnectOptions } from "@pipit/core";

/** The parts of a request's URL that are the same for all calls of a connection. */
export interface RequestTarget {
  readonly scheme: string;
  readonly authority: string;
  /** What precedes each method's path: empty, or a path without a trailing slash. */
  readonly pathPrefix: string;
}

/** Chooses scheme, `:authority` and path prefix. A TLS server name is the default authority, as in grpc-go. */
export function requestTarget(streams: ByteTransport, address: string, options: ConnectOptions): RequestTarget {
  const [, host, pathPrefix = ""] = /\/\/([^/]+)(.*)/.exec(options.url ?? "") ?? [];
  const named = options.authority || options.serverName || streams.serverName || host;
  const authority = named ?? (address.startsWith("unix:") ? "localhost" : address);
  return {
    scheme: streams.isSecured === true ? "https" : "http",
    // Non-ASCII characters of a host are percent-encoded (RFC 3986, section 3.2.2).
    authority: authority.replace(/[^\x21-\x7e]+/g, (text) => encodeURIComponent(text)),
    pathPrefix,
  };
}

/** Chooses the byte streams for a target. `https://` gets TLS with the default options, unless `streams` has TLS. */
export function streamsByUrl(streams: ByteTransport, alpn: string): (url?: string) => ByteTransport {
  let secured = streams.isSecured === true ? streams : undefined;
  return (url = "") => {
    const chosen = url.startsWith("https:") ? (secured ??= streams.withTls?.([alpn])) : streams;
    if (chosen === undefined) throw new Error(`Cannot connect to ${url}: transport ${streams.name} has no TLS`);
    return chosen;
  };
}
