// Tested in packages/conformance/test/guarantees/intercepted-streams.ts.
import { isWebStream, methodPath } from "@pipit/core/internal";
import { flushAtFirstWait } from "./flush-headers.ts";
import { iteratorOf } from "./reply-pump.ts";
import type { ServerCall } from "../server-call.ts";

type Step = IteratorResult<unknown>;

/**
 * The replies of a streaming handler, as its interceptors get them.
 *
 * Whoever begins to read the stream must close it. If nothing has begun when the call ends, the stream is closed here,
 * since it may hold a file or a subscription.
 */
export class HandlerStream {
  readonly iterator: AsyncIterator<unknown>;
  readonly #call: ServerCall;
  readonly #source: AsyncIterator<unknown>;
  readonly #isWebStream: boolean;
  #state: "unread" | "reading" | "ended" | "discarded" = "unread";

  /** @throws TypeError if `items`, the handler's result, is not iterable */
  constructor(call: ServerCall, items: unknown) {
    const source = toAsyncIterator(flushAtFirstWait(call, items));
    this.#call = call;
    this.#source = source;
    this.#isWebStream = isWebStream(items);
    this.iterator = { next: () => this.#next() };
    // Readers ask whether there is a `return`.
    for (const name of ["return", "throw"] as const) {
      if (source[name] !== undefined) this.iterator[name] = (value?: unknown) => this.#stop(name, value);
    }
    // An interceptor that has outlived its call gets one turn to begin.
    if (call.completed) call.core.clock.after(0, () => this.#discardIfUnread());
    else call.whenCompleted(() => this.#discardIfUnread());
  }

  #next(): Promise<Step> {
    if (this.#state === "discarded") return Promise.reject(discardedError(this.#call));
    if (this.#state === "unread") this.#state = "reading";
    const step = this.#source.next();
    return this.#call.requests === undefined ? step : Promise.resolve(step).then(this.#onStep, this.#onThrow);
  }

  /** After an error or a `return()`, an iterator is done too, although its handler has not ended its replies. */
  readonly #onStep = (step: Step): Step => {
    // The reader validates the step.
    if (this.#state !== "reading" || (step as Step | undefined)?.done !== true) return step;
    this.#state = "ended";
    this.#call.endReader();
    return step;
  };

  readonly #onThrow = (error: unknown): never => {
    this.#state = "ended";
    throw error;
  };

  #stop(how: "return" | "throw", value: unknown): Promise<Step> {
    if (this.#state === "discarded") return Promise.resolve({ value: undefined, done: true });
    this.#state = "ended";
    return this.#source[how]?.(value) as Promise<Step>;
  }

  #discardIfUnread(): void {
    if (this.#state !== "unread") return;
    const call = this.#call;
    this.#state = "discarded";
    call.run(() => this.#close()).catch((error: unknown) => call.core.toCallerError(call, error));
  }

  async #close(): Promise<void> {
    // As for a caller that leaves, a web stream is cancelled only with an item, or its pending `enqueue` would throw.
    if (this.#isWebStream) await this.#source.next();
    await this.#source.return?.();
  }
}

function toAsyncIterator(items: unknown): AsyncIterator<unknown> {
  const iterator = iteratorOf(items);
  if (Symbol.asyncIterator in Object(items)) return iterator as AsyncIterator<unknown>;
  return {
    next: async () => iterator.next(),
    return: async () => (await iterator.return?.()) ?? { value: undefined, done: true },
  };
}

function discardedError({ method }: ServerCall): TypeError {
  return new TypeError(
    `The reply stream of ${methodPath(method)} was closed, because nothing had read it when its call ended. ` +
      "Let the interceptor begin to read during the call",
  );
}
