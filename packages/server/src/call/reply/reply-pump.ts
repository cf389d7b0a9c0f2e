import { isRpcError } from "@pipit/core";
import { asReceived, assertIterable, assertStep, isThenable, iterateSource, TurnPacer } from "@pipit/core/internal";
import { encodedMethod, replyToSend } from "../validate-reply.ts";
import { endStream, endWithThrown, failUnsent } from "./end-call.ts";
import { returnedError } from "../handler-error.ts";
import { holdItem } from "../memory/held-items.ts";
import type { RequestCharge, ServerCall } from "../server-call.ts";

/**
 * Sends the items of a streaming handler with backpressure: it pulls the next item only while the stream is writable,
 * so a fast generator waits at its `yield` for a slow reader, and now and then for the event loop. Creates no promises
 * of its own.
 *
 * On cancellation it calls the iterator's `return()`, even while a `next()` is pending that might never settle. The
 * call ends when `return()` settles (a generator first waits for `next()`), or when `next()` does if there is no
 * `return`.
 */
export class ReplyPump {
  readonly #call: ServerCall;
  readonly #iterator: AsyncIterator<unknown> | Iterator<unknown>;
  /** Where the stream records its activity for the deadlock check. Undefined if its request holds no memory. */
  readonly #charge: RequestCharge | undefined;
  readonly #pacer: TurnPacer;
  #state: "idle" | "asking" | "over" = "idle";
  /** A reply item that the handler produced asynchronously, held until flow control allows it to be sent. */
  #held: IteratorResult<unknown> | undefined = undefined;
  /** Stops counting the memory of the held item. */
  #releaseHeld: (() => void) | undefined = undefined;

  /** Prepares to send `items`, a streaming handler's result. @throws TypeError if `items` is not iterable */
  constructor(call: ServerCall, items: unknown) {
    this.#call = call;
    this.#charge = call.charge;
    this.#pacer = new TurnPacer(call.core.clock, call);
    this.#iterator = call.run(() => iteratorOf(items));
  }

  /** Starts sending the handler's reply stream, and resumes it whenever backpressure ends. */
  start(): void {
    // The event has the async context of the connection, or of another call. An observer's hooks must not run in it.
    this.#call.whenWritable(() => this.#call.scope.runInAsyncScope(() => this.#pull()));
    this.#pull();
  }

  #pull(): void {
    while (this.#state === "idle") {
      if (!this.#call.open) {
        this.#leave();
        return;
      }
      if (this.#pacer.isPaused || !this.#call.incoming.writable) return;
      const step = this.#held ?? this.#ask();
      if (step === undefined) return;
      this.#dropHeld();
      this.#take(step);
    }
    if (this.#state === "asking" && !this.#call.open && this.#iterator.return !== undefined) this.#leave();
  }

  /** Pulls the next reply from the handler's iterator. Returns undefined if the reply comes later or the pull fails. */
  #ask(): IteratorResult<unknown> | undefined {
    let step: IteratorResult<unknown> | PromiseLike<IteratorResult<unknown>>;
    try {
      // The generator's code runs here, so it needs the handler's async context.
      step = this.#call.runStep(this.#next);
      assertStep(step);
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
    if (!isThenable(step)) return step;
    this.#state = "asking";
    if (this.#charge !== undefined) this.#charge.askedAtMs = this.#call.core.clock.now();
    Promise.resolve(step).then(this.#onStep, this.#onThrow);
    return undefined;
  }

  readonly #next = (): IteratorResult<unknown> | PromiseLike<IteratorResult<unknown>> => this.#iterator.next();

  readonly #onStep = (step: IteratorResult<unknown>): void => {
    if (this.#state !== "asking") return;
    try {
      assertStep(step);
    } catch (error) {
      return this.#fail(error);
    }
    this.#state = "idle";
    if (this.#charge !== undefined) this.#charge.askedAtMs = Number.POSITIVE_INFINITY;
    if (step.done === true) this.#finish(step.value);
    else this.#held = step;
    this.#pull();
    if (this.#held === step) this.#keep(step.value);
  };

  /** Counts an item that has to wait for its reader, or fails the stream if the server cannot afford to keep it. */
  #keep(item: unknown): void {
    const call = this.#call;
    const held = holdItem(call.incoming.source, item, () => {
      const sent = replyToSend(call, item);
      return call.incoming.roundTrip?.("response", sent) ?? asReceived(encodedMethod(call), "response", sent);
    });
    if (typeof held === "function") this.#releaseHeld = held;
    else this.#leave(held);
  }

  #dropHeld(): void {
    this.#held = undefined;
    this.#releaseHeld?.();
    this.#releaseHeld = undefined;
  }

  readonly #onThrow = (error: unknown): void => {
    if (this.#state === "asking") this.#fail(error);
    // The pump has left the stream, but the generator's cleanup may fail in the step that was pending.
    else this.#call.core.toCallerError(this.#call, error);
  };

  #take(step: IteratorResult<unknown>): void {
    if (step.done === true) {
      this.#finish(step.value);
      return;
    }
    const { incoming } = this.#call;
    try {
      this.#call.sendHeadersBeforeItem();
      incoming.send(replyToSend(this.#call, step.value));
      this.#pacer.countItem(incoming.lastItemBytes);
    } catch (error) {
      this.#leave(error);
    }
  }

  /** Ends the stream with the generator's `result`, which is ignored unless it is an error that was meant to be thrown. */
  #finish(result: unknown): void {
    // A generator may catch the error of a nested call, and return it to end quietly.
    if (isRpcError(result) && result.record === undefined) return this.#fail(returnedError(result));
    this.#state = "over";
    endStream(this.#call);
  }

  #fail(error: unknown): void {
    this.#state = "over";
    endWithThrown(this.#call, error);
  }

  /**
   * Stops the handler's reply stream after a cancellation or a failed send: closes its iterator, then ends the call.
   * The caller gets the failure at once, since the iterator's cleanup may be slow.
   */
  #leave(failure?: unknown): void {
    this.#state = "over";
    this.#dropHeld();
    if (failure !== undefined) failUnsent(this.#call, failure);
    const settle = (): void => endStream(this.#call);
    const threw = (error: unknown): void => (failure === undefined ? endWithThrown(this.#call, error) : settle());
    try {
      const left = this.#call.run(this.#return);
      if (isThenable(left)) Promise.resolve(left).then(settle, threw);
      else settle();
    } catch (error) {
      threw(error);
    }
  }

  readonly #return = (): unknown => this.#iterator.return?.();
}

/**
 * The iterator of a streaming handler's result.
 *
 * @throws TypeError if the result is not iterable
 */
export function iteratorOf(items: unknown): AsyncIterator<unknown> | Iterator<unknown> {
  assertIterable(items, "A streaming handler must return");
  return iterateSource(items);
}
