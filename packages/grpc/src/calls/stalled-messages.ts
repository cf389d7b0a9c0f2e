import type { Clock } from "@pipit/core";
import type { ReceiveWindow } from "../http2/receive-window.ts";

/** Bytes per second on other streams that excuse a stream's silence: its DATA may be queued behind them. */
const minBusyRate = 2 * 1024;

/** A message that holds memory until the peer sends more. */
export interface AwaitedMessage {
  /** Time without progress, in milliseconds. The owner resets it when DATA arrives. */
  silentMs: number;
  /** Called after `silentMs` has increased. */
  checkSilence(): void;
}

/** Times the incomplete messages of a connection, with one timer for all. */
export class StalledMessages {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #window: ReceiveWindow;
  readonly #messages = new Set<AwaitedMessage>();
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, intervalMs: number, window: ReceiveWindow) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#window = window;
  }

  add(message: AwaitedMessage): void {
    // The first check may come at once, so it does not count.
    message.silentMs = -this.#intervalMs;
    this.#messages.add(message);
    if (this.#cancel === undefined) this.#schedule();
  }

  delete(message: AwaitedMessage): void {
    this.#messages.delete(message);
  }

  stop(): void {
    this.#messages.clear();
    this.#cancel?.();
  }

  #schedule(): void {
    const { receivedBytes } = this.#window;
    this.#cancel = this.#clock.after(this.#intervalMs, () => this.#check(receivedBytes), { background: true });
  }

  #check(earlierBytes: number): void {
    const isBusy = this.#window.receivedBytes - earlierBytes >= (minBusyRate * this.#intervalMs) / 1000;
    for (const message of isBusy ? [] : this.#messages) {
      message.silentMs += this.#intervalMs;
      message.checkSilence();
    }
    this.#cancel = undefined;
    if (this.#messages.size > 0) this.#schedule();
  }
}
