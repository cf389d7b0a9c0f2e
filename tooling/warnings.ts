// For tests that provoke a process warning. Node prints warnings from a listener of its own, which a capture detaches. Warnings
// outside a capture are printed as usual, so a passing `npm test` that prints one has found something unexpected.
import { setImmediate as nextTurn } from "node:timers/promises";

/** Process warnings that are recorded instead of printed, until the capture is disposed. */
export interface CapturedWarnings extends AsyncDisposable {
  /** The messages so far. Node emits a warning on the next tick, so this waits for those that are pending. */
  messages(): Promise<string[]>;
}

/**
 * Captures process warnings: `await using warnings = await captureWarnings()`. Captures may nest, but must not overlap.
 *
 * @param expected captures only the warnings that match. Pass it if the test does not assert on the messages.
 */
export async function captureWarnings(expected?: RegExp): Promise<CapturedWarnings> {
  await nextTurn(); // pending warnings belong to earlier code
  const messages: string[] = [];
  const detached = process.rawListeners("warning");
  const record = (warning: Error): void => {
    if (expected === undefined || expected.test(warning.message)) messages.push(warning.message);
    else for (const listener of detached) listener(warning);
  };
  process.removeAllListeners("warning").on("warning", record);
  return {
    async messages() {
      await nextTurn();
      return [...messages];
    },
    async [Symbol.asyncDispose]() {
      await nextTurn();
      process.off("warning", record);
      for (const listener of detached) process.on("warning", listener);
    },
  };
}

/** Captures the process warnings that are emitted while `run` runs, and returns their messages. */
export async function warningsOf(run: () => unknown): Promise<string[]> {
  await using warnings = await captureWarnings();
  await run();
  return await warnings.messages();
}
