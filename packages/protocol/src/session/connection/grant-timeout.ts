import type { Clock } from "@pipit/core";
import { afterReads } from "@pipit/core/internal";
import type { Session } from "../session.ts";

/** A granted message must make progress in each period of this many milliseconds. */
const periodMs = 30_000;

/** While others wait for memory, only this many bytes count as progress. */
const minContendedBytes = 64 * 1024;

/** The byte counters of the connection. */
interface Traffic {
  readonly sentBytes: number;
  readonly unsentBytes: number;
  readonly isPaused: boolean;
  readonly pauses: number;
}

/** Closes the connection of a client that holds reserved memory by not sending a message that it has offered. */
export class GrantTimeout {
  readonly #clock: Clock;
  readonly #session: Pick<Session, "oldestGranted" | "memory" | "fault">;
  readonly #traffic: Traffic;
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, session: Pick<Session, "oldestGranted" | "memory" | "fault">, traffic: Traffic) {
    this.#clock = clock;
    this.#session = session;
    this.#traffic = traffic;
  }

  /** Starts to monitor the message with the oldest grant, unless a message is monitored already. */
  start(): void {
    const message = this.#session.oldestGranted;
    if (this.#cancel !== undefined || message === undefined) return;
    const traffic = this.#traffic;
    const grantAtBytes = traffic.sentBytes + traffic.unsentBytes;
    const expectProgress = (): void => {
      const { size } = message.buffer;
      const { sentBytes, isPaused, pauses } = traffic;
      this.#cancel = afterReads(this.#clock, periodMs, () => {
        this.#cancel = undefined;
        if (this.#session.oldestGranted !== message) return this.start();
        // The grant may be queued behind replies, and nothing is read while too many of those are unsent.
        const excusedBytes = isPaused || traffic.pauses !== pauses ? Number.POSITIVE_INFINITY : grantAtBytes;
        const bytes = message.buffer.size - size + Math.max(0, Math.min(traffic.sentBytes, excusedBytes) - sentBytes);
        if (bytes >= (this.#session.memory.hasWaitingReservations ? minContendedBytes : 1)) expectProgress();
        else this.#session.fault("Peer stalled: a message that has memory reserved arrives too slowly");
      });
    };
    expectProgress();
  }

  stop(): void {
    this.#cancel?.();
  }
}
