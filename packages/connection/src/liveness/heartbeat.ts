import type { Clock } from "@pipit/core";
import type { Traffic } from "./traffic.ts";

/** The time between heartbeats, in milliseconds. Shorter than the 2 s after which a client suspects a stall. */
const intervalMs = 1_000;

/** Fewest bytes that must be received before a heartbeat ping is sent, so that pings never trigger more pings. */
const minInputBytes = 1024;

/** The delay of the ping that follows a burst of output, in milliseconds. Bursts in this time share one ping. */
const acknowledgeAfterMs = 100;

/** The connection that a {@link Heartbeat} sends pings on. */
export interface HeartbeatTarget {
  readonly traffic: Traffic;
  /** When bytes were last received, on the connection's clock. */
  readonly receivedAtMs: number;
  /** Whether the peer closes connections that ping often, as gRPC servers do. Such a peer gets no heartbeats. */
  readonly limitsPings?: boolean;
  /** Sends a ping with the counter `traffic.mark`, if allowed. The pong must copy it to `traffic.acknowledgedMark`. */
  ping(): unknown;
  /** Sends a heartbeat that the peer need not answer. Default: `ping`. */
  sendHeartbeat?(): void;
}

/**
 * Sends pings that, unlike keepalive pings, have no timeout. A heartbeat shows the peer that this side is alive while
 * the peer's own pings cannot get through: they are queued behind its data, or reading is paused. A ping after a burst
 * of output finds out when the peer has read the burst.
 */
export class Heartbeat {
  readonly #clock: Clock;
  readonly #target: HeartbeatTarget;
  #cancel: (() => void) | undefined;
  #pingedMark = 0;
  /** The connection's written byte count at the previous read. If it is unchanged, this side has been silent since. */
  #writtenBytes = -1;
  #receivedBytes = 0;
  #sinceMs = 0;

  constructor(clock: Clock, target: HeartbeatTarget) {
    this.#clock = clock;
    this.#target = target;
  }

  /** Sends or schedules a heartbeat ping if one is due. Call it after each read from the socket. */
  onRead(): void {
    const { traffic, receivedAtMs } = this.#target;
    if (traffic.mark !== this.#pingedMark) this.#schedule(acknowledgeAfterMs);
    if (traffic.writtenBytes === this.#writtenBytes) {
      if (receivedAtMs - this.#sinceMs < intervalMs) return;
      if (traffic.receivedBytes - this.#receivedBytes < minInputBytes) return;
      this.#beat();
    }
    this.#writtenBytes = traffic.writtenBytes;
    this.#receivedBytes = traffic.receivedBytes;
    this.#sinceMs = receivedAtMs;
  }

  /** Schedules heartbeat pings, which show the peer that this side is alive. Call it when reading is paused. */
  onPause(): void {
    this.#schedule(intervalMs);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #schedule(delayMs: number): void {
    this.#cancel ??= this.#clock.after(delayMs, () => this.#onTimer(), { background: true });
  }

  #onTimer(): void {
    this.#cancel = undefined;
    const { mark, acknowledgedMark, isPaused } = this.#target.traffic;
    if (isPaused) {
      this.#schedule(intervalMs);
      return this.#beat();
    }
    // A ping that the peer does not allow now is tried again after the next read.
    if (mark === acknowledgedMark || this.#target.ping() !== false) this.#pingedMark = mark;
  }

  #beat(): void {
    const target = this.#target;
    // Unsent bytes reach the peer before a heartbeat would.
    if (target.limitsPings === true || target.traffic.unsentBytes > 0) return;
    // Only a pong acknowledges a burst, and a peer that was behind may have skipped the ping that followed it.
    const needsPong = target.traffic.mark !== target.traffic.acknowledgedMark;
    if (needsPong || target.sendHeartbeat === undefined) target.ping();
    else target.sendHeartbeat();
  }
}
