import type { Items } from "@pipit/core";
import { guardSource, iterateSource, ScopedItems } from "@pipit/core/internal";
import { assertRequests, leave } from "../state/input-pump.ts";

/**
 * The caller's stream of requests on its way through the concurrency limit and the interceptors. These may end the call before anything was
 * read from the stream. Then {@link letGo} tells its source, which may be a channel whose sender waits for a reader.
 */
export class PassedInput extends ScopedItems {
  #isRead = false;

  constructor(source: Items<unknown>) {
    super(() => iterateSource(source));
    guardSource(source);
  }

  override [Symbol.asyncIterator](): AsyncIterator<unknown> {
    this.#isRead = true;
    return super[Symbol.asyncIterator]();
  }

  /** The call has ended: calls `return()` of the source's iterator, unless the iteration has begun. That ends with whoever began it. */
  letGo(): void {
    if (this.#isRead) return;
    this.#isRead = true;
    leave(() => super[Symbol.asyncIterator]());
  }
}

/** Makes a call with a stream of requests that is let go when the call has ended. @throws TypeError when `source` cannot be iterated */
export async function passInput<T>(source: unknown, send: (input: PassedInput) => Promise<T>): Promise<T> {
  assertRequests(source);
  const input = new PassedInput(source);
  try {
    return await send(input);
  } finally {
    input.letGo();
  }
}
