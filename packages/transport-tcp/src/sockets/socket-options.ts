import { describeValue } from "@pipit/core/internal";

/** Options for `node:net` that all sockets get. */
export interface SocketOptions {
  readonly noDelay: boolean;
  readonly keepAlive: boolean;
  /** In milliseconds, of which Node drops what is no whole second. */
  readonly keepAliveInitialDelay: number;
}

/** Longest time after which a kernel begins to probe: Linux refuses more seconds. */
const maxKeepAliveMs = 32_767_000;

/**
 * @param keepAliveMs rounded up to whole seconds, since the kernel would take 0 for its default of two hours; Infinity for never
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
