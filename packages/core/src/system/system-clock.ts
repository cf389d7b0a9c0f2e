import { eventLoop } from "./system-runtime.ts";
import { keepScope } from "./async-scope.ts";
import type { Clock, TimerOptions } from "../time/clock.ts";

const { clearImmediate, clearTimeout, nextTick, now, setImmediate, setTimeout } = eventLoop;

/** Longest delay of one timer, in milliseconds. Node would run a longer one at once. */
const maxTimerMs = 0x7fff_ffff;

/**
 * An async context without a call. Background timers are shared and re-arm themselves, so in a call's context they
 * would retain its `AsyncLocalStorage` stores forever.
 */
const noCallScope = keepScope();

/**
 * The process's monotonic clock and timers. `after(0)` uses `setImmediate`: called from a timer, it runs after sockets
 * were read, which `setTimeout(fn, 0)` does not guarantee. Fake timers of test tools do not change it.
 */
export const systemClock: Clock = {
  now,
  after(delayMs, fn, options) {
    if (options?.background === true) return noCallScope.runInAsyncScope(after, undefined, delayMs, fn, options);
    return after(delayMs, fn, options);
  },
  soon: (fn) => nextTick(fn),
};

function after(delayMs: number, fn: () => void, options: TimerOptions | undefined): () => void {
  if (delayMs <= 0) {
    // Not `unref`ed even for `background`, since Bun drops such immediates. This keeps the process alive for one turn
    // at most.
    const immediate = setImmediate(fn);
    // Jest would list it as an open handle if the tests happened to end in this turn.
    if (options?.background === true && typeof immediate === "object") Reflect.set(immediate, "hasRef", () => false);
    return () => clearImmediate(immediate);
  }
  if (delayMs > maxTimerMs) return afterMany(delayMs, fn, options);
  const timer = setTimeout(fn, delayMs);
  if (options?.background === true && typeof timer === "object") timer.unref();
  return () => clearTimeout(timer);
}

/** Calls `fn` after a delay too long for one timer, by chaining timers. Returns a function that cancels it. */
function afterMany(delayMs: number, fn: () => void, options: TimerOptions | undefined): () => void {
  let cancel = (): void => {};
  const rest = (): void => {
    cancel = systemClock.after(delayMs - maxTimerMs, fn, options);
  };
  cancel = systemClock.after(maxTimerMs, rest, options);
  return () => cancel();
}
