import type { ClientConnection, ConnectionLimits } from "@pipit/core";

/** A series of calls that were given up while their connection received nothing. */
interface Silence {
  /** The connection's activity marker, which changes whenever data arrives. */
  readonly activity: number;
  /** When the current wait ends: first the wait for any data, and then the wait for the answer to a ping. */
  untilMs: number;
  /** Undefined during the first wait. `refused` if the protocol allowed no ping after it. */
  ping: "sent" | "refused" | undefined;
}

const silences = new WeakMap<ClientConnection, Silence>();

/**
 * Records that a call has timed out or was cancelled, and returns whether its connection should be replaced.
 *
 * Keepalive stops between calls, so it misses a dead connection whose calls all end before a ping is due. This function
 * takes the same steps, but at the ends of those calls: it pings after `keepaliveMs` without data, and gives up after
 * another `keepaliveTimeoutMs`. So it needs three calls at least, and no timer.
 *
 * @param activity a number that changes whenever the connection receives data
 */
export function detectSilence(
  connection: ClientConnection,
  { activity, isTimeout, nowMs }: { readonly activity: number; readonly isTimeout: boolean; readonly nowMs: number },
  { keepaliveMs, keepaliveTimeoutMs }: ConnectionLimits,
): boolean {
  // A healthy server need not answer a cancellation, so cancellations count only together with an unanswered ping.
  if (!isTimeout && connection.ping === undefined) return false;
  const silence = silences.get(connection);
  if (silence?.activity !== activity) {
    silences.set(connection, { activity, untilMs: nowMs + keepaliveMs, ping: undefined });
    return false;
  }
  if (nowMs < silence.untilMs) return false;
  if (silence.ping !== undefined) return isTimeout || silence.ping === "sent";
  // A slow server answers the ping, and so keeps its connection. No ping is sent if a gRPC server could punish it.
  silence.ping = connection.ping?.() === true ? "sent" : "refused";
  silence.untilMs = nowMs + keepaliveTimeoutMs;
  return false;
}
