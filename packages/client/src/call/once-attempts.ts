// Tested in packages/conformance/test/guarantees/5-once-retries.test.ts.
import type { ClientConnection, RetryMark, ServerIdentity } from "@pipit/core";
import type { Attempt } from "./attempt.ts";

/**
 * The idempotency key of one `once` call, and its attempts that may have run. The call's retries, its hedges and every
 * `next()` of its interceptors share them, so one rule decides where all of these may go.
 */
export class OnceAttempts {
  /** Undefined until the first attempt is prepared. */
  key: string | undefined = undefined;
  /** The attempts that were sent, and have not been refused. They may still be open. Oldest first. */
  #received: readonly Attempt[] = [];

  /** The oldest attempt that may have run. Without a shared reply store, only its server process knows the outcome. */
  get first(): Attempt | undefined {
    return this.#received[0];
  }

  onSent(attempt: Attempt): void {
    this.#received = [...this.#received, attempt];
  }

  /** Forgets an attempt whose handler provably did not run. */
  onUnhandled(attempt: Attempt): void {
    this.#received = this.#received.filter((each) => each !== attempt);
  }

  /** Whether the {@link first} attempt went to a process that `connection` is not known to lead to. */
  isPinnedElsewhere({ server }: ClientConnection): boolean {
    return this.first !== undefined && !isSameProcess(this.first.connection?.server, server);
  }

  /** The mark of a further attempt on `connection`; undefined if no earlier attempt may have run. */
  markFor({ server }: ClientConnection): RetryMark | undefined {
    if (this.#received.length === 0) return undefined;
    const isSame = this.#received.every(({ connection }) => isSameProcess(connection?.server, server));
    return isSame ? "same-process" : "any-process";
  }
}

/** Whether both identities are known, and name one process. */
export function isSameProcess(a: ServerIdentity | undefined, b: ServerIdentity | undefined): boolean {
  return a !== undefined && a.id === b?.id && a.generation === b.generation;
}
