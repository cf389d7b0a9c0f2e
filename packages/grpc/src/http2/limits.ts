/** Resource limits of one HTTP/2 connection. */
export interface Http2Limits {
  /** Max concurrent streams, counting reset ones whose handler still runs. More are refused. Default 4,096. */
  readonly maxStreams: number;
  /** Initial window of each stream: the most unread DATA, in bytes, before the peer must wait. Default 256 KiB. */
  readonly streamWindowBytes: number;
  /** Largest window that a stream grows to on a high-latency path, in bytes. Default 16 MiB. */
  readonly maxStreamWindowBytes: number;
  /** Most DATA in flight, in bytes. Stream windows shrink when 3/4 of this amount is unread. Default 32 MiB. */
  readonly connectionWindowBytes: number;
  /**
   * Whether the connection window starts at `connectionWindowBytes`, instead of growing to it from 1 MiB. Dubbo's Java
   * implementation closes a connection on which it runs out of connection credit.
   */
  readonly opensFullWindow?: boolean | undefined;
  /** Largest frame accepted, in bytes (at least 16 KiB). A larger frame closes the connection. Default 1 MiB. */
  readonly maxFrameBytes: number;
  /**
   * Maximum size of received headers, in bytes, counting 32 extra per field. Longer lists are truncated. A request's
   * header block closes the connection above 128 KiB, or twice the limit if that is more. Default 16 KiB.
   */
  readonly maxHeaderListBytes: number;
  /**
   * Maximum bytes of DATA blocked by flow control or by a peer that does not read. Above the limit, a server
   * delays new calls, and closes the connection after 30 s without progress. Streams that have used up their own
   * window may hold eight times as much. Default 16 MiB.
   */
  readonly maxUnsentBytes: number;
  /**
   * Flood protection: the peer may send 10,000 control frames, such as PING, plus this many for each stream and for
   * each elapsed second. Exceeding the allowance closes the connection. Default 100.
   */
  readonly maxControlFramesPerCall: number;
  /**
   * Rapid reset protection: stream resets that a client may send, on top of one per completed stream and 100 per
   * second. Exceeding the allowance closes the connection. Default 10,000.
   */
  readonly maxResets: number;
  /** Timeout for the peer's preface and for a partly received frame or header block, in ms. Default 10 s. */
  readonly handshakeTimeoutMs: number;
}

export const defaultHttp2Limits: Http2Limits = {
  maxStreams: 4096,
  streamWindowBytes: 256 * 1024,
  maxStreamWindowBytes: 16 * 1024 * 1024,
  connectionWindowBytes: 32 * 1024 * 1024,
  maxFrameBytes: 1024 * 1024,
  maxHeaderListBytes: 16 * 1024,
  maxUnsentBytes: 16 * 1024 * 1024,
  maxControlFramesPerCall: 100,
  maxResets: 10_000,
  handshakeTimeoutMs: 10_000,
};
