/*
 * The memory of one validation is bounded, but those that wait, as for a database, add up. So they take
 * turns, in the order of their arrival. Small requests have a queue of their own, so that they never wait for large ones.
 * The values here are the promises that a validation holds: the `weight` of a request.
 */
import { type Clock, RpcError } from "@pipit/core";
import { defaultMaxRequestValues } from "@pipit/core/internal";

/** The most values of a small request. */
const maxSmallValues = 1000;

/**
 * The running validations may wait for a nested call that is in the queue. So a waiting one is refused once none has
 * ended for half of the time that its call had left, within these bounds.
 */
const minStalledMs = 5000;
const maxStalledMs = 30_000;

/** A stall is measured in steps, so that a validation that blocks the event loop counts as only one. */
const stepMs = 1000;

/** A validation that waits for its turn. */
export interface Turn {
  readonly values: number;
  /** The time until the call's deadline, when it joins the queue. */
  readonly remainingMs: number;
  /** Starts the validation, which must call {@link ValidationQueue.hold} at once if it is asynchronous. */
  start(): void;
  refuse(error: RpcError): void;
}

/** Limits the values of the asynchronous validations that run at once. A single one may have any number. */
export class ValidationQueue {
  readonly #maxValues: number;
  readonly #waiting = new Set<Turn>();
  #runningValues = 0;
  #waitingValues = 0;
  /** For how long validations have waited while none has ended. */
  #stalledMs = 0;
  #stopTimer: (() => void) | undefined;
  #clock: Clock | undefined;

  constructor(maxValues: number) {
    this.#maxValues = maxValues;
  }

  /** Whether a validation of so many values may start now. */
  isFreeFor(values: number): boolean {
    return values === 0 || (this.#waiting.size === 0 && this.#fits(values));
  }

  /** Counts a running validation until the returned function is called. */
  hold(values: number): () => void {
    this.#runningValues += values;
    return () => {
      this.#runningValues -= values;
      this.#resetStall();
      this.#advance();
    };
  }

  /**
   * Queues a validation, and returns a function that withdraws it.
   *
   * @param isCounted whether the heap of the decoded request is counted elsewhere, which that of a stream's item is not
   * @throws RpcError `resource_exhausted` if an uncounted request finds too many values waiting
   */
  enqueue(turn: Turn, clock: Clock, isCounted: boolean): () => void {
    // A decoded value takes at most a twentieth of the memory of its validation.
    if (!isCounted && this.#waitingValues > 8 * this.#maxValues) throw this.#refusal("too many others wait");
    this.#waiting.add(turn);
    this.#waitingValues += turn.values;
    this.#clock = clock;
    this.#watchStall();
    return () => {
      if (this.#remove(turn)) this.#advance();
    };
  }

  #fits(values: number): boolean {
    return this.#runningValues === 0 || this.#runningValues + values <= this.#maxValues;
  }

  #remove(turn: Turn): boolean {
    if (!this.#waiting.delete(turn)) return false;
    this.#waitingValues -= turn.values;
    return true;
  }

  #advance(): void {
    for (const turn of this.#waiting) {
      if (!this.#fits(turn.values)) break;
      this.#remove(turn);
      turn.start();
    }
    this.#watchStall();
  }

  #resetStall(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
    this.#stalledMs = 0;
  }

  #watchStall(): void {
    if (this.#waiting.size === 0) this.#resetStall();
    else this.#stopTimer ??= this.#clock?.after(stepMs, () => this.#refuseStalled(), { background: true });
  }

  #refuseStalled(): void {
    this.#stopTimer = undefined;
    const stalledMs = (this.#stalledMs += stepMs);
    const reason = `none has ended for ${stalledMs / 1000} s, perhaps because a refinement waits for this call`;
    for (const turn of this.#waiting) {
      const limitMs = Math.min(Math.max(turn.remainingMs / 2, minStalledMs), maxStalledMs);
      if (stalledMs >= limitMs && this.#remove(turn)) turn.refuse(this.#refusal(reason));
    }
    this.#advance();
  }

  #refusal(reason: string): RpcError {
    return new RpcError(
      "resource_exhausted",
      `Request cannot be validated now: asynchronous validations may hold ${this.#maxValues} values at once, and ` +
        `${reason}. Retry later, send fewer values per message, or raise the server's --max-old-space-size`,
    );
  }
}

let small: ValidationQueue | undefined;
let large: ValidationQueue | undefined;

/** Returns the process's queue for a request of so many values. */
export function validationQueueFor(values: number): ValidationQueue {
  return values <= maxSmallValues
    ? (small ??= new ValidationQueue(Math.floor(defaultMaxRequestValues() / 8)))
    : (large ??= new ValidationQueue(Math.floor(defaultMaxRequestValues() / 2)));
}
