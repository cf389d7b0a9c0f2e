import type { Clock } from "@pipit/core";
import { DeadlineHeap, eventLoop, type HeapEntry } from "@pipit/core/internal";

/** Default of {@link RunUntilOptions.withinMs}: ten minutes. */
const defaultWithinMs = 600_000;

/** Options of {@link VirtualClock.runUntil}. */
export interface RunUntilOptions {
  /** Virtual time after which `runUntil` rejects, in ms. Default 600,000: longer than any default timeout of Pipit. */
  readonly withinMs?: number | undefined;
}

/**
 * A {@link Clock} that a test advances manually. Work due now (`turn`, `after(0)`, `soon`) runs automatically; later
 * events wait for `advance`, `run` or `runUntil`. Each event gets a full turn of the real event loop, so microtasks
 * finish before the next event, and no test waits for real time.
 */
export interface VirtualClock extends Clock {
  /** Calls `fn` at the current virtual time, in its own event loop turn. */
  turn(fn: () => void): void;
  /** Calls `fn` at exactly this virtual time, or now if it has passed. Calls for the same time keep their order. */
  at(atMs: number, fn: () => void): void;
  /** Advances time by `ms`, runs all events that become due, and waits until they settle. */
  advance(ms: number): Promise<void>;
  /**
   * Runs events in order up to the time `untilMs`. Without `untilMs`, runs until only background timers remain, which
   * never happens if a foreground timer repeats forever.
   */
  run(untilMs?: number): Promise<void>;
  /**
   * Runs events until `promise` settles, and returns its result. Rejects if no event is left that could settle it, or
   * if it is still pending after `withinMs`.
   */
  runUntil<T>(promise: PromiseLike<T>, options?: RunUntilOptions): Promise<T>;
  /** Number of pending events, including background timers. */
  readonly waitingCount: number;
}

interface Event extends HeapEntry {
  readonly fn: () => void;
  readonly background: boolean;
}

/** A request in progress to advance the virtual clock (`advance`, `run`, `runUntil`), with its stop conditions. */
interface Run {
  readonly untilMs: number;
  /** The stop condition, checked before each event: the virtual clock stops advancing when it returns true. */
  readonly isDone: () => boolean;
  /** Called when the virtual clock stops advancing: it has no event left before the time limit, or `isDone` is true. */
  readonly finish: () => void;
  readonly fail: (error: unknown) => void;
}

/** Creates a {@link VirtualClock} that begins at `startMs` (default 0). */
export function virtualClock(startMs = 0): VirtualClock {
  const queue = new DeadlineHeap<Event>();
  let nowMs = startMs;
  let foregroundCount = 0;
  let currentRun: Run | undefined;
  let isLooping = false;

  function schedule(atMs: number, fn: () => void, background: boolean): () => void {
    if (Number.isNaN(atMs)) throw new RangeError("Timer: expected a number of milliseconds, got NaN");
    if (atMs === Number.POSITIVE_INFINITY) return () => undefined;
    const event: Event = { fn, background, atMs, order: 0, slot: -1 };
    queue.set(event, Math.max(nowMs, atMs));
    if (!background) foregroundCount++;
    if (atMs <= nowMs) startLoop();
    return () => remove(event);
  }

  /** Does nothing if the event has run, or was cancelled. */
  function remove(event: Event): void {
    if (event.slot < 0) return;
    queue.cancel(event);
    if (!event.background) foregroundCount--;
  }

  function startLoop(): void {
    if (isLooping) return;
    isLooping = true;
    void loop();
  }

  async function loop(): Promise<void> {
    for (;;) {
      // All due promise continuations and `soon` callbacks run first. `eventLoop` ignores a test framework's fake timers.
      await new Promise<void>((resolve) => eventLoop.setImmediate(resolve));
      if (currentRun?.isDone() === true) finishRun(currentRun);
      const next = queue.first;
      if (next === undefined || next.atMs > (currentRun?.untilMs ?? nowMs)) {
        if (currentRun === undefined) {
          isLooping = false;
          return;
        }
        finishRun(currentRun);
        continue;
      }
      runEvent(next);
    }
  }

  function finishRun(run: Run): void {
    currentRun = undefined;
    run.finish();
  }

  function runEvent(event: Event): void {
    nowMs = Math.max(nowMs, event.atMs);
    remove(event);
    try {
      event.fn();
    } catch (error) {
      const failedRun = currentRun;
      if (failedRun === undefined) {
        isLooping = false;
        throw error;
      }
      currentRun = undefined;
      failedRun.fail(error);
    }
  }

  function startRun<T>(untilMs: number, isDone: () => boolean, result: () => T | PromiseLike<T>): Promise<T> {
    if (currentRun !== undefined) return Promise.reject(new Error("The virtual clock is already running"));
    return new Promise<T>((resolve, reject) => {
      const finish = (): void => {
        try {
          resolve(result());
        } catch (error) {
          reject(error);
        }
      };
      currentRun = { untilMs, isDone, finish, fail: reject };
      startLoop();
    });
  }

  function runTo(untilMs: number): Promise<void> {
    if (!(untilMs >= nowMs && untilMs < Number.POSITIVE_INFINITY)) {
      return Promise.reject(new RangeError(`Cannot advance virtual time from ${nowMs} ms to ${untilMs} ms`));
    }
    return startRun(untilMs, never, () => {
      nowMs = untilMs;
    });
  }

  return {
    now: () => nowMs,
    after: (delayMs, fn, options) => schedule(nowMs + delayMs, fn, options?.background === true),
    soon: (fn) => eventLoop.nextTick(fn),
    turn(fn) {
      schedule(nowMs, fn, false);
    },
    at(atMs, fn) {
      schedule(atMs, fn, false);
    },
    advance: (ms) => runTo(nowMs + ms),
    run(untilMs) {
      if (untilMs !== undefined) return runTo(untilMs);
      return startRun(
        Number.POSITIVE_INFINITY,
        () => foregroundCount === 0,
        () => undefined,
      );
    },
    runUntil<T>(promise: PromiseLike<T>, options: RunUntilOptions = {}): Promise<T> {
      const withinMs = options.withinMs ?? defaultWithinMs;
      let settled = false;
      const mark = (): void => {
        settled = true;
      };
      // A query builder runs again at each call of its `then`.
      const result = Promise.resolve(promise);
      result.then(mark, mark);
      return startRun<T>(
        nowMs + withinMs,
        () => settled,
        () => {
          if (settled) return result;
          throw new Error(stillPending(nowMs, queue.size, withinMs));
        },
      );
    },
    get waitingCount() {
      return queue.size;
    },
  };
}

function stillPending(nowMs: number, waitingCount: number, withinMs: number): string {
  return waitingCount === 0
    ? `The promise is still pending at ${nowMs} ms of virtual time, and no events remain`
    : `The promise is still pending after ${withinMs} ms of virtual time`;
}

function never(): boolean {
  return false;
}
