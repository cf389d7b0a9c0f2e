import type { SessionLimits } from "@pipit/core";
import { defaultHttp2Limits, type Http2Limits } from "../http2/limits.ts";

const known = new WeakMap<SessionLimits, Http2Limits>();

/** The HTTP/2 limits for a client's or server's limits. Cached, since every connection retains the result. */
export function http2Limits(limits: SessionLimits): Http2Limits {
  let bounds = known.get(limits);
  if (bounds === undefined) known.set(limits, (bounds = toHttp2(limits)));
  return bounds;
}

function toHttp2(limits: SessionLimits): Http2Limits {
  const { maxStreams, connectionWindowBytes, maxUnsentBytes, maxControlFramesPerCall, handshakeTimeoutMs } = limits;
  return {
    ...defaultHttp2Limits,
    maxStreams,
    connectionWindowBytes,
    maxUnsentBytes,
    maxControlFramesPerCall,
    handshakeTimeoutMs,
  };
}
