import { type Clock, type ConnectionLimits, RpcError } from "@pipit/core";
import { afterReads } from "./stall-detector.ts";

type KeepaliveTimes = Pick<ConnectionLimits, "keepaliveMs" | "keepaliveTimeoutMs">;

/** The connection that a {@link Keepalive} monitors. */
export interface KeepaliveTarget {
  /** When bytes were last received, on the connection's clock. */
  readonly receivedAtMs: number;
  /** Whether the connection has calls that wait for the peer. Keepalive pings are sent only then. */
  readonly busy: boolean;
  sendKeepalive(): void;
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
 * within `keepaliveTimeoutMs` after that. Uses one timer per busy connection, and none after `keepaliveMs` of idleness.
 */
export class Keepalive {
  readonly #clock: Clock;
  readonly #times: KeepaliveTimes;
  readonly #target: KeepaliveTarget;
  #cancel: (() => void) | undefined;
  /** When keepalive monitoring last started. Earlier inactivity does not count toward the next ping or timeout. */
  #startedAtMs = 0;
  /** When the outstanding ping was sent. */
  #pingedAtMs: number | undefined;

  constructor(clock: Clock, times: KeepaliveTimes, target: KeepaliveTarget) {
    this.#clock = clock;
    this.#times = times;
    this.#target = target;
  }

  /** Starts monitoring. Cheap enough to invoke for every call: it does nothing while keepalive is running. */
  start(): void {
    if (this.#cancel !== undefined) return;
    this.#startedAtMs = this.#clock.now();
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
    const activeAtMs = Math.max(target.receivedAtMs, this.#startedAtMs);
    if (this.#pingedAtMs !== undefined && activeAtMs < this.#pingedAtMs) {
      const waitedMs = now - this.#pingedAtMs;
      if (waitedMs >= keepaliveTimeoutMs) return target.onKeepaliveTimeout(now - activeAtMs);
      return this.#schedule(keepaliveTimeoutMs - waitedMs);
    }
    this.#pingedAtMs = undefined;
    const silentMs = now - activeAtMs;
    if (silentMs < keepaliveMs) return this.#schedule(keepaliveMs - silentMs);
    this.#ping(now);
  }

  #ping(nowMs: number): void {
    this.#pingedAtMs = nowMs;
    this.#target.sendKeepalive();
    this.#schedule(this.#times.keepaliveTimeoutMs);
  }
}
