import { describeValue } from "@pipit/core/internal";

/** `node:net` options applied to every socket. */
export interface SocketOptions {
  readonly noDelay: boolean;
  readonly keepAlive: boolean;
  /** Idle time before the first TCP keepalive probe, in milliseconds. Node truncates it to whole seconds. */
  readonly keepAliveInitialDelay: number;
}

/** Maximum idle time before TCP keepalive probes. Linux rejects larger values. */
const maxKeepAliveMs = 32_767_000;

/**
 * Default idle time before a server's kernel probes a client. Protocols ping only while calls are open, so nothing else
 * notices that an idle client has vanished. Pipit's own clients close an idle connection long before, after 3 minutes.
 */
const serverKeepAliveMs = 600_000;

/**
 * Builds the `node:net` options for `TCP_NODELAY` and TCP keepalive.
 * @param keepAliveMs rounded up to seconds, because 0 means the kernel's default of two hours; Infinity disables it
 * @throws RangeError that names the option
 */
export function socketOptions(noDelay: boolean, keepAliveMs: number = Number.POSITIVE_INFINITY): SocketOptions {
  if (!(keepAliveMs >= 0)) {
    throw new RangeError(`Option keepAliveMs: expected a number of at least 0, got ${describeValue(keepAliveMs)}`);
  }
  const delayMs = Math.min(maxKeepAliveMs, Math.max(1, Math.ceil(keepAliveMs / 1000)) * 1000);
  const keepAlive = keepAliveMs !== Number.POSITIVE_INFINITY;
  return { noDelay, keepAlive, keepAliveInitialDelay: keepAlive ? delayMs : 0 };
}

/** Like {@link socketOptions}, for the sockets that a server accepts. They have TCP keepalive by default. */
export function acceptedSocketOptions(noDelay: boolean, keepAliveMs: number = serverKeepAliveMs): SocketOptions {
  return socketOptions(noDelay, keepAliveMs);
}
