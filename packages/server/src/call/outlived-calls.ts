// Tested in test/stress/memory/ended-calls.test.ts.
import type { RpcError } from "@pipit/core";

/** What {@link OutlivedCalls} needs of a call. */
interface OutlivedCall {
  cancel(reason: RpcError): void;
}

/** The `once` and one-way calls that go on after their connection has ended. No listener knows them at a shutdown. */
export class OutlivedCalls {
  readonly #calls = new Set<OutlivedCall>();
  #onEmpty: (() => void) | undefined;

  add(call: OutlivedCall): void {
    this.#calls.add(call);
  }

  /** Forgets a call that has ended. Does nothing for a call that was never added. */
  delete(call: OutlivedCall): void {
    if (this.#calls.size > 0 && this.#calls.delete(call) && this.#calls.size === 0) this.#onEmpty?.();
  }

  /** Resolves when all calls have ended, also queued ones, which could start just before the shutdown cancels them. */
  async whenEnded(): Promise<void> {
    if (this.#calls.size > 0) await new Promise<void>((resolve) => (this.#onEmpty = resolve));
  }

  cancelAll(reason: RpcError): void {
    for (const call of this.#calls) call.cancel(reason);
  }
}
