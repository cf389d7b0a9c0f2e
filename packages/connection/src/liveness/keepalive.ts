import { type Clock, type ConnectionLimits, RpcError } from "@pipit/core";
import { afterReads } from "@pipit/core/internal";
import { Heartbeat, type HeartbeatTarget } from "./heartbeat.ts";
import { type Activity, PeerTimer } from "./peer-timer.ts";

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
 * the last progress of that data. Time in which this side is stalled or has paused reading does not count.
 *
 * Uses one timer per busy connection, and none after `keepaliveMs` of idleness.
 */
export class Keepalive {
  readonly heartbeat: Heartbeat;
  readonly #clock: Clock;
  readonly #times: KeepaliveTimes;
  readonly #target: KeepaliveTarget;
  readonly #timer: PeerTimer;
  /** When keepalive monitoring last started. Earlier inactivity does not count toward the next ping or timeout. */
  #startedAtMs = 0;
  /** When the outstanding ping was sent. */
  #pingedAtMs: number | undefined;
  /** Periods of `keepaliveTimeoutMs` since the ping was sent, or the socket last sent data that was queued before it. */
  #silentPeriods = 0;

  constructor(clock: Clock, times: KeepaliveTimes, target: KeepaliveTarget) {
    this.#clock = clock;
    this.#times = times;
    this.#target = target;
    this.#timer = new PeerTimer(clock, target.traffic);
    this.heartbeat = new Heartbeat(clock, target);
  }

  /** Starts monitoring. Cheap enough to invoke for every call: it does nothing while keepalive is running. */
  start(): void {
    if (this.#timer.isRunning) return;
    this.#startedAtMs = this.#clock.now();
    this.#awaitInput(this.#times.keepaliveMs);
    this.#target.onKeepaliveChange?.(true);
  }

  /** Pings now instead of after `keepaliveMs`. Does nothing if keepalive is stopped or a ping is outstanding. */
  probe(): void {
    const isOutstanding = this.#pingedAtMs !== undefined && this.#target.receivedAtMs < this.#pingedAtMs;
    if (this.#timer.isRunning && !isOutstanding) this.#ping();
  }

  stop(): void {
    this.#timer.stop();
  }

  #awaitInput(delayMs: number): void {
    this.#pingedAtMs = undefined;
    // Rounded up: the clock could round a tiny remainder to zero, and the timer would then be set again and again.
    this.#timer.start(Math.ceil(delayMs), (activity) => this.#check(activity), afterReads);
  }

  #awaitPong(): void {
    this.#timer.start(this.#times.keepaliveTimeoutMs, (activity) => this.#check(activity));
  }

  #check({ wasPaused, hasSentBacklog }: Activity): void {
    const target = this.#target;
    if (!target.busy) return target.onKeepaliveChange?.(false);
    const now = this.#clock.now();
    if (wasPaused) this.#startedAtMs = now;
    const activeAtMs = Math.max(target.receivedAtMs, this.#startedAtMs);
    if (this.#pingedAtMs === undefined || activeAtMs >= this.#pingedAtMs) {
      const leftMs = activeAtMs + this.#times.keepaliveMs - now;
      return leftMs > 0 ? this.#awaitInput(leftMs) : this.#ping();
    }
    this.#silentPeriods = hasSentBacklog ? 0 : this.#silentPeriods + 1;
    const maxPeriods = target.traffic.hasBacklog || target.isBlocked === true ? backlogFactor : 1;
    if (this.#silentPeriods < maxPeriods) this.#awaitPong();
    else target.onKeepaliveTimeout(now - activeAtMs);
  }

  #ping(): void {
    const target = this.#target;
    this.#pingedAtMs = this.#clock.now();
    this.#silentPeriods = 0;
    // Before the ping is written, so that the ping itself does not count as a backlog.
    this.#awaitPong();
    target.traffic.endBurst();
    if (target.sendKeepalive === undefined) target.ping();
    else target.sendKeepalive();
  }
}
