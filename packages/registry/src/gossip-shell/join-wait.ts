import { startPeerTimeout } from "@pipit/core/internal";
import type { Clock } from "../system/clock.ts";

/** Delay from joining the cluster to the first check whether peers' instances have arrived, and between checks. */
const settleMs = 100;

/** Options of {@link JoinWait}. */
export interface JoinWaitOptions {
  readonly clock: Clock;
  /** Whether instances that the seed knows are still on their way. */
  readonly isLoading: () => boolean;
  /** Called once, when the wait to join the cluster is over and instance lists may be published to watchers. */
  readonly onReady: () => void;
  /** Called before `onReady` if no seed responds in time. */
  readonly onTimeout: () => void;
}

/** Makes `register` wait for a seed's answer, and the first snapshot for its instances too, or until a timeout. */
export class JoinWait {
  readonly #options: JoinWaitOptions;
  readonly #answer = Promise.withResolvers<void>();
  #cancelTimer: (() => void) | undefined;
  #stopped = false;
  #untilMs = 0;
  #hasLoaded = false;
  /** Resolves when `register` may continue: after a seed responds, on timeout, or when the registry closes. */
  readonly answered: Promise<void> = this.#answer.promise;
  /** Whether the wait to join the cluster is over, so that instance lists may be published to watchers. */
  isReady = false;
  /** Whether a seed has answered. */
  hasJoined = false;

  constructor(options: JoinWaitOptions) {
    this.#options = options;
  }

  /** Whether a seed has answered, but its instances have not all arrived yet. That can outlast the timeout. */
  get isLoading(): boolean {
    if (!this.hasJoined) return false;
    this.#hasLoaded ||= !this.#options.isLoading();
    return !this.#hasLoaded;
  }

  /** Starts the join timeout. */
  start(timeoutMs: number): void {
    this.#untilMs = this.#options.clock.now() + timeoutMs;
    this.#arm(timeoutMs, () => {
      this.#options.onTimeout();
      this.end();
    });
  }

  /** Records that a seed member has answered: `register` calls resume, and instance lists are published shortly. */
  joined(): void {
    this.hasJoined = true;
    this.#answer.resolve();
    if (!this.isReady && !this.#stopped) this.#arm(settleMs, () => this.#endIfLoaded());
  }

  /** Ends the wait to join the cluster, so instance lists may be published. Also called if there are no seeds. */
  end(): void {
    if (this.isReady || this.#stopped) return;
    this.isReady = true;
    this.#cancelTimer?.();
    this.#answer.resolve();
    this.#options.onReady();
  }

  /** Abandons the wait to join because the registry is closing: `register` calls resume, and nothing is published. */
  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
    this.#answer.resolve();
  }

  #endIfLoaded(): void {
    const leftMs = this.#untilMs - this.#options.clock.now();
    if (this.isLoading && leftMs > 0) this.#arm(Math.min(settleMs, leftMs), () => this.#endIfLoaded());
    else this.end();
  }

  #arm(ms: number, run: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = startPeerTimeout(this.#options.clock, ms, run);
  }
}
