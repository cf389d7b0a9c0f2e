import { setTimeout as sleep } from "node:timers/promises";

/** How {@link until} and {@link eventually} wait. */
export interface Polling {
  /** Default 30,000. Only the pauses count, each as `intervalMs`, so a slow or suspended machine gets more time. */
  readonly timeoutMs?: number;
  /** The pause between two checks. Default 5. */
  readonly intervalMs?: number;
  /** Lets time pass, such as that of a virtual clock. By default, real time passes. */
  readonly pause?: (ms: number) => PromiseLike<unknown>;
  /** Measures `timeoutMs` instead of the pauses: for a check that is slow itself, or a limit that the test asserts. */
  readonly now?: () => number;
  /** Whether a check that throws is repeated. By default, its error ends the wait. */
  readonly retriesErrors?: boolean;
  /** Completes the message "Timed out waiting until …". By default, it is the source code of the check. */
  readonly what?: string;
}

/** Waits until `condition` is true. @throws Error that says what it waited for, and for how long */
export async function until(condition: () => boolean | PromiseLike<boolean>, polling: Polling = {}): Promise<void> {
  const { timeoutMs = 30_000, intervalMs = 5, pause = sleep, now, retriesErrors = false, what } = polling;
  let pausedMs = 0;
  const clock = now ?? (() => pausedMs);
  const endMs = clock() + timeoutMs;
  for (;;) {
    // The last check begins after the limit, so a stall during a check cannot fail the wait.
    const isLast = clock() >= endMs;
    let cause: unknown;
    try {
      const result = condition();
      // Awaiting a boolean would let other tasks of a simulation run between the check and the caller's next step.
      if (typeof result === "boolean" ? result : await result) return;
    } catch (error) {
      if (!retriesErrors) throw error;
      cause = error;
    }
    if (isLast) {
      const lastError = cause instanceof Error ? `\nThe last check failed: ${cause.message}` : "";
      throw new Error(`Timed out after ${timeoutMs} ms waiting until ${what ?? String(condition)}${lastError}`, {
        cause,
      });
    }
    await pause(intervalMs);
    pausedMs += intervalMs;
  }
}

/**
 * Repeats `step` until it does not throw, and returns its result. Fails as {@link until} does, with the last error.
 * It repeats after any error, so use `until` for a check that makes a call which must not fail.
 */
export async function eventually<T>(step: () => T | PromiseLike<T>, polling?: Polling): Promise<T> {
  let result: T | undefined;
  const succeeds = async (): Promise<boolean> => {
    result = await step();
    return true;
  };
  await until(succeeds, { what: `this succeeds: ${String(step)}`, ...polling, retriesErrors: true });
  return result as T;
}
