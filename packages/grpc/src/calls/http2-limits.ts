import type { SessionLimits } from "@pipit/core";
import { defaultHttp2Limits, type Http2Limits } from "../http2/limits.ts";

const known = new WeakMap<SessionLimits, Http2Limits>();

/** The HTTP/2 limits for a client's or server's limits. Cached, since every connection retains the result. */
export function http2Limits(limits: SessionLimits): Http2Limits {
  let bounds = known.get(limits);
  if (bounds === undefined) known.set(limits, (bounds = toHttp2(limits)));
  return bounds;
}

/** Converts a limit to a valid window size, with headroom below HTTP/2's maximum for WINDOW_UPDATE frames. */
function toWindow(bytes: number): number {
  return Math.min(Math.floor(bytes), 2 ** 30);
}

function toHttp2(limits: SessionLimits): Http2Limits {
  const { maxStreams, maxStreamWindowBytes, maxUnsentBytes, maxControlFramesPerCall, handshakeTimeoutMs } = limits;
  return {
    ...defaultHttp2Limits,
    maxStreams,
    streamWindowBytes: toWindow(Math.max(limits.streamWindowBytes, defaultHttp2Limits.streamWindowBytes)),
    maxStreamWindowBytes,
    connectionWindowBytes: toWindow(limits.connectionWindowBytes),
    maxHeaderListBytes: limits.maxMetadataBytes ?? defaultHttp2Limits.maxHeaderListBytes,
    maxUnsentBytes,
    maxControlFramesPerCall,
    handshakeTimeoutMs,
  };
}
