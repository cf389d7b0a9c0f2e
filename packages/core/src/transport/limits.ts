import { checkOptions, describeValue } from "../support/check-options.ts";

/** Bounds of one connection that every wire has. In brackets: what happens when it is exceeded. */
export interface ConnectionLimits {
  /** Largest message, encoded, in bytes [resource_exhausted]. Default 4 MiB. */
  readonly maxMessageBytes: number;
  /** Calls open at once on a connection [refused: resource_exhausted]. Default 4,096; at most 1,048,576. */
  readonly maxStreams: number;
  /** Longest wait for the peer's preface, for `authenticate`, and for the rest of a frame that has begun, in milliseconds. Default 10 s. */
  readonly handshakeTimeoutMs: number;
  /** Silence after which a ping is sent while calls are open, in milliseconds. Default 10 s. */
  readonly keepaliveMs: number;
  /** Longest wait for the answer to a ping, in milliseconds. Default 5 s. */
  readonly keepaliveTimeoutMs: number;
}

/**
 * These and the bounds of Pipit's own wire. `docs/limits.md` names the abuse that each one stops. Another wire uses those that it has a meaning
 * for, and takes the rest as options of its own.
 */
export interface SessionLimits extends ConnectionLimits {
  /** Bytes of unfinished messages held for a connection [refused: resource_exhausted]. Default 16 MiB. */
  readonly maxReassemblyBytes: number;
  /** The same for all connections of the process [refused: resource_exhausted]. Default 256 MiB. */
  readonly maxProcessReassemblyBytes: number;
  /** Credit for unconsumed items of one stream, in bytes. Default 256 KiB, and never less. */
  readonly streamWindowBytes: number;
  /** Largest credit that a stream grows to on a path with high bandwidth and delay, in bytes. Default 16 MiB. */
  readonly maxStreamWindowBytes: number;
  /** Credit for unconsumed items of all streams of a connection, in bytes. Default 32 MiB, and never less than 1 MiB. */
  readonly connectionWindowBytes: number;
  /**
   * Unread items that all connections of the process may hold, in bytes. From half of it on, windows stop growing. Past it, a new item
   * ends its stream if its connection holds more than one `streamWindowBytes` [resource_exhausted]. Default 256 MiB.
   */
  readonly maxProcessUnreadBytes: number;
  /** Bytes that may wait for a peer that does not read; past it, reading from that peer is paused. Default 16 MiB, at least 64 KiB. */
  readonly maxUnsentBytes: number;
  /** Methods bound on a connection [connection closed]. Default 1,024. */
  readonly maxBindings: number;
  /**
   * Bytes of the schemas bound on a connection that differ from this side's own [binding refused: resource_exhausted]. Equal ones count
   * once. Default 1 MiB.
   */
  readonly maxForeignSchemaBytes: number;
  /** Cancelled calls whose terminal frame the server still owes [connection closed]. Default 16,384. */
  readonly maxOwedEnds: number;
  /**
   * Control frames (ping, cancel, window, bind) read for each call received, each item received or sent, and each second, beyond 10,000
   * [connection closed]. Default 100.
   */
  readonly maxControlFramesPerCall: number;
}

/** The defaults; `docs/limits.md` gives the reasons. */
export const defaultLimits: SessionLimits = {
  maxMessageBytes: 4 * 1024 * 1024,
  maxStreams: 4096,
  maxReassemblyBytes: 16 * 1024 * 1024,
  maxProcessReassemblyBytes: 256 * 1024 * 1024,
  streamWindowBytes: 256 * 1024,
  maxStreamWindowBytes: 16 * 1024 * 1024,
  connectionWindowBytes: 32 * 1024 * 1024,
  maxProcessUnreadBytes: 256 * 1024 * 1024,
  maxUnsentBytes: 16 * 1024 * 1024,
  maxBindings: 1024,
  maxForeignSchemaBytes: 1024 * 1024,
  maxOwedEnds: 16_384,
  maxControlFramesPerCall: 100,
  handshakeTimeoutMs: 10_000,
  keepaliveMs: 10_000,
  keepaliveTimeoutMs: 5_000,
};

/**
 * Fills in the defaults.
 *
 * @throws TypeError for an unknown limit
 * @throws RangeError for one that is not a number, or less than 0
 */
export function resolveLimits(where: string, given: Partial<SessionLimits> | undefined): SessionLimits {
  if (given === undefined) return defaultLimits;
  checkOptions(where, given, defaultLimits);
  const limits: Record<string, unknown> = { ...defaultLimits };
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    if (typeof value !== "number" || !(value >= 0)) {
      throw new RangeError(`Option limits.${name}: expected a number from 0, got ${describeValue(value)}`);
    }
    limits[name] = value;
  }
  return limits as unknown as SessionLimits;
}
