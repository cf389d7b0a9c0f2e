import type { SessionLimits } from "@pipit/core";
import { defaultHttp2Limits, type Http2Limits } from "../http2/limits.ts";

const known = new WeakMap<SessionLimits, Http2Limits>();

/** The bounds of a connection by those of Pipit's clients and servers. The same for the same ones, since all connections keep them. */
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
