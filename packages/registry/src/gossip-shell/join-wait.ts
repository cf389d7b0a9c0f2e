import type { Clock } from "../system/clock.ts";

/** Records arrive one round trip after the member list. An earlier snapshot would be empty. */
const settleMs = 100;

/** Options of {@link JoinWait}. */
export interface JoinWaitOptions {
  readonly clock: Clock;
  /** Called once, when the first snapshots may be published. */
  readonly onReady: () => void;
  /** Called before `onReady` if no seed responds in time. */
  readonly onTimeout: () => void;
}

/** Makes `register` and the first snapshot wait until a seed has answered, or until a timeout. */
export class JoinWait {
  readonly #options: JoinWaitOptions;
  #resolve: () => void = () => {};
  #cancelTimer: (() => void) | undefined;
  #stopped = false;
  /** Resolves when `register` may continue: after a seed responds, on timeout, or when the registry closes. */
  readonly answered: Promise<void>;
  /** Whether snapshots may be published. */
  isReady = false;
  /** Whether a seed has answered. */
  hasJoined = false;

  constructor(options: JoinWaitOptions) {
    this.#options = options;
    this.answered = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  /** Starts the join timeout. */
  start(timeoutMs: number): void {
    this.#arm(timeoutMs, () => {
      this.#options.onTimeout();
      this.end();
    });
  }

  /** Called when a seed has answered. */
  joined(): void {
    this.hasJoined = true;
    this.#resolve();
    if (!this.isReady && !this.#stopped) this.#arm(settleMs, () => this.end());
  }

  /** Allows snapshots to be published. Also called if there are no seeds to wait for. */
  end(): void {
    if (this.isReady || this.#stopped) return;
    this.isReady = true;
    this.#cancelTimer?.();
    this.#resolve();
    this.#options.onReady();
  }

  /** Called when the registry closes: `register` continues, and nothing is published. */
  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
    this.#resolve();
  }

  #arm(ms: number, run: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#options.clock.after(ms, run);
  }
}
