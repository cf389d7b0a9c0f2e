import { systemClock } from "@pipit/core";
import type { Pool } from "./connection.ts";

/** A request for a slot. */
export interface SlotRequest {
  /** Resolves when the requester has the slot, which it must {@link TransactionSlots.release} once. */
  readonly granted: Promise<void>;
  /** Leaves the queue, and rejects `granted`. Does nothing after the slot was granted. */
  cancel(): void;
}

/** The remedy for a transaction that has waited too long for a connection. */
export const exhaustedPool: string =
  "Transactions use at most max - 1 connections of the pool. Shorten them, or raise max. " +
  "A once call from a handler needs a further connection";

/**
 * Limits the transactions of a pool's stores and guards to all but one of its connections. If they held all, handlers
 * that also read through the pool would deadlock it. Requests are granted in order.
 */
export class TransactionSlots {
  /** The pool's own limit on a wait for a connection, in milliseconds. */
  readonly #timeoutMs: number;
  readonly #waiting = new Set<() => void>();
  #freeCount: number;

  constructor({ options }: Pick<Pool, "options">) {
    this.#freeCount = Math.max(Number(options?.max ?? Infinity) - 1, 1);
    this.#timeoutMs = Number(options?.connectionTimeoutMillis);
  }

  request(): SlotRequest {
    if (this.#freeCount > 0) {
      this.#freeCount--;
      return { granted: Promise.resolve(), cancel() {} };
    }
    let fail: (message: string) => void;
    const granted = new Promise<void>((resolve, reject) => {
      const onTimeout = (): void => fail(`No free connection within connectionTimeoutMillis. ${exhaustedPool}`);
      const stopTimer =
        this.#timeoutMs > 0 ? systemClock.after(this.#timeoutMs, onTimeout, { background: true }) : undefined;
      const grant = (): void => {
        stopTimer?.();
        resolve();
      };
      fail = (message) => {
        stopTimer?.();
        if (this.#waiting.delete(grant)) reject(new Error(message));
      };
      this.#waiting.add(grant);
    });
    return { granted, cancel: () => fail("The transaction has ended") };
  }

  release(): void {
    const [grant] = this.#waiting;
    if (grant === undefined) {
      this.#freeCount++;
      return;
    }
    this.#waiting.delete(grant);
    grant();
  }
}
