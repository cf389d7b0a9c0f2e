import { setImmediate as nextTurn } from "node:timers/promises";

/** The messages of the process warnings that are emitted while `run` runs. */
export async function warningsOf(run: () => PromiseLike<unknown>): Promise<string[]> {
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  await nextTurn();
  process.on("warning", onWarning);
  try {
    await run();
    await nextTurn();
    return warnings;
  } finally {
    process.off("warning", onWarning);
  }
}
