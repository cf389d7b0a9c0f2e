import type { Clock } from "@pipit/core";
import { startPeerTimeout } from "@pipit/core/internal";
import type { Traffic } from "./traffic.ts";

/** What happened on a connection while a {@link PeerTimer} ran, and may excuse the peer's silence. */
export interface Activity {
  readonly receivedBytes: number;
  /** Whether the socket sent bytes that were waiting at the start. It accepts some new bytes even for a dead peer. */
  readonly hasSentBacklog: boolean;
  /** Whether this side paused reading at any time, so that the peer's bytes could not arrive. */
  readonly wasPaused: boolean;
}

/** A restartable timer with which a connection waits for its peer. Stalls of this process do not count. */
export class PeerTimer {
  readonly #clock: Clock;
  readonly #traffic: Traffic;
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, traffic: Traffic) {
    this.#clock = clock;
    this.#traffic = traffic;
  }

  get isRunning(): boolean {
    return this.#cancel !== undefined;
  }

  /** Replaces the running timer. @param startTimer pass the cheaper `afterReads` if expiry does not blame the peer */
  start(
    delayMs: number,
    onExpiry: (activity: Activity) => void,
    startTimer: typeof startPeerTimeout = startPeerTimeout,
  ): void {
    const traffic = this.#traffic;
    const { receivedBytes, sentBytes, unsentBytes, pauses, isPaused } = traffic;
    this.stop();
    this.#cancel = startTimer(this.#clock, delayMs, () => {
      this.#cancel = undefined;
      onExpiry({
        receivedBytes: traffic.receivedBytes - receivedBytes,
        hasSentBacklog: unsentBytes > 0 && traffic.sentBytes > sentBytes,
        wasPaused: isPaused || traffic.pauses !== pauses,
      });
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
