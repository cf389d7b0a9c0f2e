import type { Items } from "@pipit/core";
import {
  assertIterable,
  assertStep,
  guardSource,
  ignoreRejection,
  isThenable,
  iterateSource,
} from "@pipit/core/internal";

/** Where an {@link InputPump} sends the caller's items. */
export interface InputSink {
  /** Whether there is room for another item. */
  readonly writable: boolean;
  /** Sends an item. If it throws, the pump ends and calls `onUnsendable`. */
  send(item: unknown): void;
  /** The caller's iterable ended. */
  onInputEnd(): void;
  /** The caller's iterable threw. */
  onInputError(error: unknown): void;
  /** An item does not encode, or is too large. */
  onUnsendable(error: unknown): void;
}

/** Sends the items of a caller's iterable. It asks for the next one only when there is room for it. */
export class InputPump {
  readonly #source: Items<unknown>;
  readonly #sink: InputSink;
  #iterator: AsyncIterator<unknown> | Iterator<unknown> | undefined;
  #state: "idle" | "asking" | "over" = "idle";
  /** An item that came after a wait. It is sent by {@link pull}, since other streams may have used up the room meanwhile. */
  #held: IteratorResult<unknown> | undefined = undefined;
  /** Whether `next()` of the iterator is running. The call may end meanwhile: by the iterator's own code. */
  #isInside = false;

  /** @throws TypeError when `source` cannot be iterated */
  constructor(source: Items<unknown>, sink: InputSink) {
    assertRequests(source);
    this.#source = source;
    this.#sink = sink;
    guardSource(source, (error) => {
      if (!this.#isOver()) this.#fail(error);
    });
  }

  /** Whether the iteration has begun. If so, the call cannot be sent again from its beginning. */
  get touched(): boolean {
    return this.#iterator !== undefined;
  }

  /** Sends items for as long as there is room. Called whenever there may be room again. */
  pull(): void {
    while (this.#state === "idle" && this.#sink.writable) {
      let step: IteratorResult<unknown> | PromiseLike<IteratorResult<unknown>>;
      try {
        this.#iterator ??= iterateSource(this.#source);
        step = this.#held ?? this.#ask(this.#iterator);
        assertStep(step);
      } catch (error) {
        this.#fail(error);
        return;
      }
      if (this.#isOver()) {
        ignoreRejection(step);
        return this.#leave();
      }
      if (isThenable(step)) {
        this.#state = "asking";
        Promise.resolve(step).then(this.#onStep, this.#onThrow);
        return;
      }
      this.#held = undefined;
      this.#take(step);
    }
  }

  /**
   * Ends the iteration early: calls `return()` of the iterator, once. Also if it was never asked for an item: the source may be a channel whose
   * sender waits for a reader.
   */
  stop(): void {
    if (this.#isOver()) return;
    this.#state = "over";
    // A generator that is running cannot be ended; `pull` does it then.
    if (!this.#isInside) this.#leave();
  }

  #isOver(): boolean {
    return this.#state === "over";
  }

  #ask(iterator: AsyncIterator<unknown> | Iterator<unknown>): ReturnType<typeof iterator.next> {
    this.#isInside = true;
    try {
      return iterator.next();
    } finally {
      this.#isInside = false;
    }
  }

  #leave(): void {
    leave(() => (this.#iterator ??= iterateSource(this.#source)));
  }

  readonly #onStep = (step: IteratorResult<unknown>): void => {
    if (this.#state !== "asking") return;
    try {
      assertStep(step);
    } catch (error) {
      return this.#fail(error);
    }
    this.#state = "idle";
    if (step.done === true) this.#take(step);
    else this.#held = step;
    this.pull();
  };

  readonly #onThrow = (error: unknown): void => {
    if (this.#state === "asking") this.#fail(error);
  };

  #take(step: IteratorResult<unknown>): void {
    if (step.done === true) {
      this.#state = "over";
      this.#sink.onInputEnd();
      return;
    }
    try {
      this.#sink.send(step.value);
    } catch (error) {
      this.stop();
      this.#sink.onUnsendable(error);
    }
  }

  #fail(error: unknown): void {
    this.#state = "over";
    this.#sink.onInputError(error);
  }
}

/** Ends an iteration early. What its clean-up throws has nowhere to go, since the call has ended. */
export function leave(iterator: () => AsyncIterator<unknown> | Iterator<unknown>): void {
  try {
    ignoreRejection(iterator().return?.());
  } catch {
    // As above.
  }
}

/** @throws TypeError when `source` cannot be iterated */
export function assertRequests(source: unknown): asserts source is Items<unknown> {
  assertIterable(source, "Stream of requests: expected");
}
