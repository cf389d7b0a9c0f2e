import type { Items } from "@pipit/core";
import { guardSource, iterateSource, ScopedItems } from "@pipit/core/internal";
import { assertRequests, leave } from "../state/input-pump.ts";

/**
 * Wraps the caller's request stream while it passes the concurrency limit and the interceptors, which may end the call
 * without reading it. {@link release} then closes the source, which may be a channel with a blocked sender.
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

  /** Closes the caller's request stream, unless a reader has begun to iterate it and so must close it. */
  release(): void {
    if (this.#isRead) return;
    this.#isRead = true;
    leave(() => super[Symbol.asyncIterator]());
  }
}

/** Makes a call, and closes its request stream afterwards. @throws TypeError if `source` is not iterable */
export async function passInput<T>(source: unknown, send: (input: PassedInput) => Promise<T>): Promise<T> {
  assertRequests(source);
  const input = new PassedInput(source);
  try {
    return await send(input);
  } finally {
    input.release();
  }
}
