/** Limits of one HTTP/2 connection. The brackets say what happens when a limit is exceeded. */
export interface Http2Limits {
  /** Concurrent streams, including reset streams whose handler still runs [stream refused]. Default 4,096. */
  readonly maxStreams: number;
  /** Unread DATA of one stream, in bytes [flow control: the peer waits]. Default 4 MiB. */
  readonly streamWindowBytes: number;
  /** Unread DATA of all streams of the connection, in bytes [flow control]. Default 32 MiB. */
  readonly connectionWindowBytes: number;
  /** Frame size in bytes, at least 16 KiB [connection closed]. Large frames are cheaper. Default 1 MiB. */
  readonly maxFrameBytes: number;
  /** Header list size, with 32 bytes per field [truncated; connection closed at four times]. Default 16 KiB. */
  readonly maxHeaderListBytes: number;
  /**
   * Bytes of DATA blocked by flow control or a peer that does not read [new streams refused; connection closed after 30
   * s without progress]. Default 16 MiB.
   */
  readonly maxUnsentBytes: number;
  /** Control frames allowed per stream and per second, after 10,000. More close the connection. Default 100. */
  readonly maxControlFramesPerCall: number;
  /** Resets allowed beyond one per completed stream and 100 per second. More close the connection. Default 10,000. */
  readonly maxResets: number;
  /** Timeout for the peer's preface and for a partly received frame or header block, in ms. Default 10 s. */
  readonly handshakeTimeoutMs: number;
}

export const defaultHttp2Limits: Http2Limits = {
  maxStreams: 4096,
  streamWindowBytes: 4 * 1024 * 1024,
  connectionWindowBytes: 32 * 1024 * 1024,
  maxFrameBytes: 1024 * 1024,
  maxHeaderListBytes: 16 * 1024,
  maxUnsentBytes: 16 * 1024 * 1024,
  maxControlFramesPerCall: 100,
  maxResets: 10_000,
  handshakeTimeoutMs: 10_000,
};
