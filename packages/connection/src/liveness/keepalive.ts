import type { Clock, SessionLimits } from "@pipit/core";

type Times = Pick<SessionLimits, "keepaliveMs" | "keepaliveTimeoutMs">;

/** What the keepalive asks of its connection. */
export interface Watched {
  /** When the last bytes came. */
  readonly receivedAtMs: number;
  /** Whether calls wait for the peer. */
  readonly busy: boolean;
  ping(): void;
  /** Watching has begun, or has ended because no call waits for the peer any more. */
  onWatching?(isWatching: boolean): void;
  /** The peer did not answer a ping in time. */
  onSilent(silentMs: number): void;
}

/**
 * Detects peers that have vanished while calls wait for them: sends a ping after `keepaliveMs` of silence, and gives up if nothing comes
 * for `keepaliveTimeoutMs` after that. One timer per busy connection; none for one that has been idle for `keepaliveMs`.
 */
export class Keepalive {
  readonly #clock: Clock;
  readonly #limits: Times;
  readonly #watched: Watched;
  #disarm: (() => void) | undefined;
  /** When watching began. Silence before that does not count. */
  #sinceMs = 0;
  /** When the ping was sent that is not answered yet. */
  #pingedAtMs: number | undefined;

  constructor(clock: Clock, limits: Times, watched: Watched) {
    this.#clock = clock;
    this.#limits = limits;
    this.#watched = watched;
  }

  /** A call was opened. Costs nothing while already watching. */
  watch(): void {
    if (this.#disarm !== undefined) return;
    this.#sinceMs = this.#clock.now();
    this.#pingedAtMs = undefined;
    this.#arm(this.#limits.keepaliveMs);
    this.#watched.onWatching?.(true);
  }

  /** Called when the peer may have vanished: sends a ping now, not after `keepaliveMs` of silence. */
  doubt(): void {
    const awaited = this.#pingedAtMs !== undefined && this.#watched.receivedAtMs < this.#pingedAtMs;
    if (this.#disarm === undefined || awaited) return;
    this.#disarm();
    this.#ask(this.#clock.now());
  }

  stop(): void {
    this.#disarm?.();
    this.#disarm = undefined;
  }

  #arm(delayMs: number): void {
    // Whole milliseconds: a tiny rest could be lost in the rounding of the clock, and the timer would be set again and again.
    this.#disarm = this.#clock.after(Math.ceil(delayMs), () => this.#due(), { background: true });
  }

  /** Timers run before sockets are read, so after a stall the answer may be unread in the socket: decides one turn later. */
  #due(): void {
    this.#disarm = this.#clock.after(0, () => this.#judge(), { background: true });
  }

  #judge(): void {
    this.#disarm = undefined;
    const watched = this.#watched;
    if (!watched.busy) return watched.onWatching?.(false);
    const { keepaliveMs, keepaliveTimeoutMs } = this.#limits;
    const now = this.#clock.now();
    const heardAtMs = Math.max(watched.receivedAtMs, this.#sinceMs);
    if (this.#pingedAtMs !== undefined && heardAtMs < this.#pingedAtMs) {
      const waitedMs = now - this.#pingedAtMs;
      if (waitedMs >= keepaliveTimeoutMs) return watched.onSilent(now - heardAtMs);
      return this.#arm(keepaliveTimeoutMs - waitedMs);
    }
    this.#pingedAtMs = undefined;
    const silentMs = now - heardAtMs;
    if (silentMs < keepaliveMs) return this.#arm(keepaliveMs - silentMs);
    this.#ask(now);
  }

  #ask(nowMs: number): void {
    this.#pingedAtMs = nowMs;
    this.#watched.ping();
    this.#arm(this.#limits.keepaliveTimeoutMs);
  }
}
