// Tested in test/stress/memory/ended-calls.test.ts.
import type { Method, RpcError } from "@pipit/core";

/** What {@link OutlivedCalls} needs of a call. */
interface OutlivedCall {
  readonly method: Method;
  cancel(reason: RpcError): void;
}

/** The `once` and one-way calls that go on after their connection has ended. No listener knows them at a shutdown. */
export class OutlivedCalls {
  readonly #calls = new Set<OutlivedCall>();
  #onceCount = 0;
  #onOnceCallsEnded: (() => void) | undefined;

  add(call: OutlivedCall): void {
    if (this.#calls.has(call)) return;
    this.#calls.add(call);
    if (call.method.kind !== "oneway") this.#onceCount++;
  }

  /** Forgets a call that has ended. Does nothing for a call that was never added. */
  delete(call: OutlivedCall): void {
    if (this.#calls.size === 0 || !this.#calls.delete(call)) return;
    if (call.method.kind !== "oneway" && --this.#onceCount === 0) this.#onOnceCallsEnded?.();
  }

  /**
   * Resolves when the `once` calls have ended. That includes queued ones, which could otherwise start just before the
   * shutdown cancels them. One-way handlers do not count: some end only by their signal, and some await `close()`.
   */
  async whenOnceCallsEnded(): Promise<void> {
    if (this.#onceCount > 0) await new Promise<void>((resolve) => (this.#onOnceCallsEnded = resolve));
  }

  cancelAll(reason: RpcError): void {
    for (const call of this.#calls) call.cancel(reason);
  }
}
