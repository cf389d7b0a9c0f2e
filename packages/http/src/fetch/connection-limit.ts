/*
 * Over HTTP/1.1, a browser opens six connections to a server, for all its tabs together, and each open stream takes one.
 * Further requests wait in the browser, which does not report that to the page.
 */
import { warn } from "@pipit/core/internal";

const maxConnections = 6;

const explanation =
  "Over HTTP/1.1, six open streams in all tabs take all of a browser's connections to a server. " +
  "Serve HTTP/2, or use webSocket()";

/** How many streams this page has open, by the `url` of their clients. */
const openStreams = new Map<string, number>();

/** Only pages and their workers have a location. */
function pageProtocol(): string | undefined {
  return (globalThis as { location?: { protocol?: string } }).location?.protocol;
}

/** Counts a page's stream as open, until the returned function is called. */
export function countStream(url: string): (() => void) | undefined {
  const protocol = pageProtocol();
  if (protocol === undefined) return undefined;
  const count = (openStreams.get(url) ?? 0) + 1;
  openStreams.set(url, count);
  // A waiting stream has no deadline at which it could report the cause. Browsers use HTTP/2 only with TLS.
  if (count > maxConnections && (/^https?:/.exec(url)?.[0] ?? protocol) === "http:")
    warn(`A stream waits for a connection. ${explanation}`);
  return () => {
    const left = (openStreams.get(url) as number) - 1;
    if (left === 0) openStreams.delete(url);
    else openStreams.set(url, left);
  };
}

/**
 * A suffix for the error of a call that got no response in time. It is empty unless the page has other streams open.
 *
 * @param ownStreams 1 if the call itself is counted as a stream, and otherwise 0
 */
export function connectionLimitHint(url: string, ownStreams: number): string {
  return (openStreams.get(url) ?? 0) > ownStreams ? `; the call may have waited for a connection. ${explanation}` : "";
}
