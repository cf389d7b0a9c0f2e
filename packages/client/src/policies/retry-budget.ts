import type { Clock, NoRetryReason } from "@pipit/core";

/** Limits retries to a fraction of the calls made. */
export interface RetryBudgetOptions {
  /** Retries allowed per call made within the budget's sliding window. Default 0.2. */
  readonly ratio?: number | undefined;
  /** Retries per second that are allowed regardless of the number of calls. Default 10. */
  readonly perSecond?: number | undefined;
  /** Length of the sliding window over which calls and retries are counted, in milliseconds. Default 10,000. */
  readonly windowMs?: number | undefined;
}

/** Total retries allowed for a top-level call and all the nested calls that servers make to handle it, by default. */
export const callRetryBudget = 3;

/** Most retries that a nested call takes from its parent: the wire format's limit. A parent may hold Infinity. */
const maxNestedBudget = 255;

/** Returns how many of a call's `left` retries its server may spend on nested calls: half, rounded down. */
export function budgetForServer(left: number): number {
  return Math.floor(left / 2);
}

/** Returns how many of its parent's `left` retries a nested call takes: half, rounded up. */
export function budgetForNestedCall(left: number): number {
  return Math.min(maxNestedBudget, Math.ceil(left / 2));
}

/** Number of time slices into which the retry budget's sliding window is divided. */
const sliceCount = 10;

/**
 * Limits retries and hedges to a fraction of the traffic, like Finagle's retry budget, so that a total outage adds 20 %
 * load instead of 200 %. In any window: retries ≤ ratio · calls + perSecond · window.
 */
export class RetryBudget {
  readonly #clock: Clock;
  readonly #ratio: number;
  readonly #reserve: number;
  readonly #sliceMs: number;
  /** Calls and retries per time slice of the sliding window. Undefined until {@link left} is first called. */
  #slices: { readonly calls: number[]; readonly retries: number[] } | undefined = undefined;
  /** Calls not yet added to the sliding window. Deferred, so that counting a call needs no clock read. */
  #pending = 0;
  /** Index of the current time slice of the retry budget's sliding window, counted from time 0. */
  #slice: number;

  constructor(clock: Clock, options: RetryBudgetOptions = {}) {
    const { ratio = 0.2, perSecond = 10, windowMs = 10_000 } = options;
    if (!(ratio >= 0 && perSecond >= 0 && windowMs >= sliceCount)) {
      throw new RangeError(`Retry budget: expected ratio ≥ 0, perSecond ≥ 0 and windowMs ≥ ${sliceCount}`);
    }
    this.#clock = clock;
    this.#ratio = ratio;
    this.#reserve = (perSecond * windowMs) / 1000;
    this.#sliceMs = windowMs / sliceCount;
    this.#slice = Math.floor(clock.now() / this.#sliceMs);
  }

  /** Counts a new call, which adds a fraction of a retry to the budget. */
  deposit(): void {
    this.#pending++;
  }

  /** Takes one retry from the budget. Returns false if the budget is exhausted. */
  withdraw(): boolean {
    if (this.left() < 1) return false;
    const { retries } = this.#advance();
    const index = this.#slice % sliceCount;
    retries[index] = (retries[index] as number) + 1;
    return true;
  }

  /** Takes one retry from this budget, or returns why not. `retriesLeft` is how many the call itself has left. */
  withdrawFor(retriesLeft: number): NoRetryReason | undefined {
    if (retriesLeft < 1) return "tree spent";
    return this.withdraw() ? undefined : "budget spent";
  }

  /** Returns how many retries the retry budget allows now. */
  left(): number {
    const { calls, retries } = this.#advance();
    return this.#ratio * sum(calls) + this.#reserve - sum(retries);
  }

  /** Advances the sliding window to the current time, and returns its call and retry counts per time slice. */
  #advance(): { readonly calls: number[]; readonly retries: number[] } {
    const slices = (this.#slices ??= { calls: zeros(), retries: zeros() });
    const { calls, retries } = slices;
    const now = Math.floor(this.#clock.now() / this.#sliceMs);
    const passed = Math.min(now - this.#slice, sliceCount);
    for (let step = 1; step <= passed; step++) {
      const index = (this.#slice + step) % sliceCount;
      calls[index] = 0;
      retries[index] = 0;
    }
    this.#slice = now;
    // Pending calls are counted as made in the current slice, though some were made before it.
    calls[now % sliceCount] = (calls[now % sliceCount] as number) + this.#pending;
    this.#pending = 0;
    return slices;
  }
}

function zeros(): number[] {
  return Array.from({ length: sliceCount }, () => 0);
}

function sum(numbers: readonly number[]): number {
  let total = 0;
  for (const number of numbers) total += number;
  return total;
}
