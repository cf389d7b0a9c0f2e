import { type Clock, type ConnectionLimits, RpcError } from "@pipit/core";
import { Heartbeat, type HeartbeatTarget } from "./heartbeat.ts";
import { afterReads } from "./stall-detector.ts";

type KeepaliveTimes = Pick<ConnectionLimits, "keepaliveMs" | "keepaliveTimeoutMs">;

/** How many times `keepaliveTimeoutMs` a ping may take while it may be queued behind data: 60 s in all by default. */
const backlogFactor = 10;

/** The connection that a {@link Keepalive} monitors. */
export interface KeepaliveTarget extends HeartbeatTarget {
  /** Whether the connection has calls that wait for the peer. Keepalive pings are sent only then. */
  readonly busy: boolean;
  /** Whether output waits for flow-control credit. A proxy may then have stopped reading, and answer no pings. */
  readonly isBlocked?: boolean;
  /** Sends a keepalive ping even if `ping` would not. Default: `ping`. */
  sendKeepalive?(): void;
  /** Keepalive has started, or has stopped because no call is waiting for the peer. */
  onKeepaliveChange?(isRunning: boolean): void;
  /** The peer did not respond to a ping in time. */
  onKeepaliveTimeout(silentMs: number): void;
}

/** The error of calls whose peer did not respond to a keepalive ping. */
export function keepaliveTimeout(address: string, silentMs: number): RpcError {
  return new RpcError("unavailable", `Keepalive timeout: no response from ${address} for ${Math.round(silentMs)} ms`);
}

/**
 * Detects dead peers while calls are open: pings after `keepaliveMs` without input, and times out if nothing arrives
 * within `keepaliveTimeoutMs` after that. A ping that may be queued behind data gets ten times as long, counted from
 * the last progress of that data. Time in which this side has paused reading does not count.
 *
 * Uses one timer per busy connection, and none after `keepaliveMs` of idleness.
 */
export class Keepalive {
  readonly heartbeat: Heartbeat;
  readonly #clock: Clock;
  readonly #times: KeepaliveTimes;
  readonly #target: KeepaliveTarget;
  #cancel: (() => void) | undefined;
  /** When keepalive monitoring last started. Earlier inactivity does not count toward the next ping or timeout. */
  #startedAtMs = 0;
  /** When the outstanding ping was sent. */
  #pingedAtMs: number | undefined;
  /** When the outstanding ping was sent, or the socket last sent data that was queued before it. */
  #progressAtMs = 0;
  /**
   * The socket's count of sent bytes at the last keepalive check. Infinity if nothing was waiting to be sent then,
   * since a socket accepts some new bytes even if the peer is dead.
   */
  #sentBytes = Number.POSITIVE_INFINITY;
  /** The number of pauses in reading that had ended at the last keepalive check, to detect a pause since then. */
  #pauses = 0;

  constructor(clock: Clock, times: KeepaliveTimes, target: KeepaliveTarget) {
    this.#clock = clock;
    this.#times = times;
    this.#target = target;
    this.heartbeat = new Heartbeat(clock, target);
  }

  /** Starts monitoring. Cheap enough to invoke for every call: it does nothing while keepalive is running. */
  start(): void {
    if (this.#cancel !== undefined) return;
    this.#startedAtMs = this.#clock.now();
    this.#wasPaused();
    this.#pingedAtMs = undefined;
    this.#schedule(this.#times.keepaliveMs);
    this.#target.onKeepaliveChange?.(true);
  }

  /** Pings now instead of after `keepaliveMs`. Does nothing if keepalive is stopped or a ping is outstanding. */
  probe(): void {
    const isOutstanding = this.#pingedAtMs !== undefined && this.#target.receivedAtMs < this.#pingedAtMs;
    if (this.#cancel === undefined || isOutstanding) return;
    this.#cancel();
    this.#ping(this.#clock.now());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #schedule(delayMs: number): void {
    // Rounded up: the clock could round a tiny remainder to zero, and the timer would then be set again and again.
    this.#cancel = afterReads(this.#clock, Math.ceil(delayMs), () => this.#check());
  }

  #check(): void {
    this.#cancel = undefined;
    const target = this.#target;
    if (!target.busy) return target.onKeepaliveChange?.(false);
    const { keepaliveMs, keepaliveTimeoutMs } = this.#times;
    const now = this.#clock.now();
    if (this.#wasPaused()) this.#startedAtMs = now;
    const activeAtMs = Math.max(target.receivedAtMs, this.#startedAtMs);
    if (this.#pingedAtMs !== undefined && activeAtMs < this.#pingedAtMs) {
      if (this.#hasSentMore()) this.#progressAtMs = now;
      const factor = target.traffic.hasBacklog || target.isBlocked === true ? backlogFactor : 1;
      const leftMs = this.#progressAtMs + factor * keepaliveTimeoutMs - now;
      if (leftMs <= 0) return target.onKeepaliveTimeout(now - activeAtMs);
      return this.#schedule(Math.min(leftMs, keepaliveTimeoutMs));
    }
    this.#pingedAtMs = undefined;
    const silentMs = now - activeAtMs;
    if (silentMs < keepaliveMs) return this.#schedule(keepaliveMs - silentMs);
    this.#ping(now);
  }

  #ping(nowMs: number): void {
    const target = this.#target;
    this.#pingedAtMs = this.#progressAtMs = nowMs;
    this.#hasSentMore();
    target.traffic.endBurst();
    if (target.sendKeepalive === undefined) target.ping();
    else target.sendKeepalive();
    this.#schedule(this.#times.keepaliveTimeoutMs);
  }

  /** Whether reading from the socket was paused at any time since this method last ran. */
  #wasPaused(): boolean {
    const { pauses, isPaused } = this.#target.traffic;
    const wasPaused = pauses !== this.#pauses;
    this.#pauses = isPaused ? pauses - 1 : pauses;
    return wasPaused;
  }

  /** Whether the socket has sent any of the bytes that were still unsent when this method last ran. */
  #hasSentMore(): boolean {
    const { sentBytes, unsentBytes } = this.#target.traffic;
    const hasSentMore = sentBytes > this.#sentBytes;
    this.#sentBytes = unsentBytes > 0 ? sentBytes : Number.POSITIVE_INFINITY;
    return hasSentMore;
  }
}
