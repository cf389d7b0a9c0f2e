import type { Clock } from "@pipit/core";
import type { ReceiveWindow } from "../http2/receive-window.ts";

/** While a connection receives this many bytes per second, no stream counts as stalled: its DATA may be queued. */
const minBusyRate = 2 * 1024;

/** A message that holds memory until the peer sends more. */
export interface AwaitedMessage {
  /** Milliseconds for which a partly received message has made no progress. Its call resets it when DATA arrives. */
  silentMs: number;
  /** Fails the call if its incomplete message has stalled for too long. Called after `silentMs` has increased. */
  checkSilence(): void;
}

/** Detects partly received messages that have stalled, with one timer for all streams of a connection. */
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
