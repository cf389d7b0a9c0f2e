import type { Clock } from "@pipit/core";
import { afterReads } from "@pipit/core/internal";

/**
 * Bytes per second on the connection that excuse a stream's silence. Its DATA may be queued behind other streams, and
 * its WINDOW_UPDATE behind this side's output.
 */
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
  /** Returns the total of DATA received and of bytes sent. */
  readonly #transferredBytes: () => number;
  /** HTTP/1.1 awaits one message at a time, for which a Set would allocate a new hash table on every request. */
  #first: AwaitedMessage | undefined;
  /** The messages after the first. Created on demand. */
  #others: Set<AwaitedMessage> | undefined;
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, intervalMs: number, transferredBytes: () => number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#transferredBytes = transferredBytes;
  }

  add(message: AwaitedMessage): void {
    // The first check may come at once, so it does not count.
    message.silentMs = -this.#intervalMs;
    if (this.#isEmpty) this.#first = message;
    else if (message !== this.#first) (this.#others ??= new Set()).add(message);
    if (this.#cancel === undefined) this.#schedule();
  }

  delete(message: AwaitedMessage): void {
    if (message === this.#first) this.#first = undefined;
    else this.#others?.delete(message);
  }

  stop(): void {
    this.#first = undefined;
    this.#others?.clear();
    this.#cancel?.();
  }

  get #isEmpty(): boolean {
    return this.#first === undefined && !this.#others?.size;
  }

  *#messages(): Generator<AwaitedMessage> {
    if (this.#first !== undefined) yield this.#first;
    yield* this.#others ?? [];
  }

  #schedule(): void {
    const bytes = this.#transferredBytes();
    this.#cancel = afterReads(this.#clock, this.#intervalMs, () => this.#check(bytes));
  }

  #check(earlierBytes: number): void {
    const isBusy = this.#transferredBytes() - earlierBytes >= (minBusyRate * this.#intervalMs) / 1000;
    for (const message of isBusy ? [] : this.#messages()) {
      message.silentMs += this.#intervalMs;
      message.checkSilence();
    }
    this.#cancel = undefined;
    if (!this.#isEmpty) this.#schedule();
  }
}
