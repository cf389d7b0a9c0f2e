import { type Clock, systemClock } from "@pipit/core";
import { checkOptions, isPrintableError, keepScope, messageOf, type OptionNames } from "@pipit/core/internal";
import type { CloseOptions, Server } from "./create-server.ts";
import { defaultGraceMs } from "./options.ts";

/** Signals that ask a process to end. */
type Signal = "SIGTERM" | "SIGINT";

/** Options of {@link shutdownOnSignals}. */
export interface ShutdownOptions extends CloseOptions {
  /** Default SIGTERM and SIGINT. */
  readonly signals?: readonly Signal[] | undefined;
  /** Called when the server has closed. Close everything else here, such as a registry, so that the process can end. */
  readonly onClosed?: (() => void | Promise<void>) | undefined;
  readonly clock?: Clock | undefined;
}

const optionNames: OptionNames<ShutdownOptions> = { graceMs: 1, signals: 1, onClosed: 1, clock: 1 };

/** How long the process may wait for running calls, and run on after everything was closed, before it says why, in milliseconds. */
const silentMs = 2000;

/** What a process returns that such a signal has ended, as shells show it. */
const exitCodes: Readonly<Record<Signal, number>> = { SIGTERM: 143, SIGINT: 130 };

/**
 * Closes the server gracefully on SIGTERM and SIGINT. A second signal ends the process at once. After two seconds stderr says that the server
 * waits for running calls, and two seconds after it has closed, what still keeps the process alive.
 *
 * @returns a function that stops listening
 */
export function shutdownOnSignals(server: Server, options: ShutdownOptions = {}): () => void {
  checkOptions("shutdownOnSignals", options, optionNames);
  const { signals = ["SIGTERM", "SIGINT"], onClosed, graceMs = defaultGraceMs, clock = systemClock } = options;
  const stop = (): void => {
    for (const signal of signals) process.removeListener(signal, close);
  };
  const scope = keepScope();
  const close = (): void => scope.runInAsyncScope(closeNow);
  const closeNow = (): void => {
    stop();
    for (const signal of signals) letEndProcess(signal);
    const endSilence = clock.after(silentMs, () => tellWhatRuns(server, graceMs), { background: true });
    const closed = server.close({ graceMs }).finally(endSilence).then(onClosed);
    closed.then(
      () => {
        // The pipe to a parent that has started this process by `fork`, such as PM2 or `node:cluster`, would keep it alive for ever.
        process.channel?.unref();
        clock.after(silentMs, tellWhatIsOpen, { background: true });
      },
      (error: unknown) => {
        process.stderr.write(
          `The server could not close: ${isPrintableError(error) ? String(error) : messageOf(error)}\n`,
        );
        process.exitCode = 1;
      },
    );
  };
  for (const signal of signals) process.on(signal, close);
  return stop;
}

/** Makes the next such signal end the process. The system does that by itself unless somebody listens, or the process is the first of a container. */
function letEndProcess(signal: Signal): void {
  if (process.pid === 1 || process.listenerCount(signal) > 0)
    process.once(signal, () => process.exit(exitCodes[signal]));
}

function tellWhatRuns(server: Server, graceMs: number): void {
  const { inFlight } = server.stats();
  if (inFlight === 0) return;
  process.stderr.write(
    `The server waits for its running calls (${inFlight}), for at most ${graceMs} ms. Another signal ends the process at once\n`,
  );
}

/** Runs on a background timer, so only if something else keeps the process alive. */
function tellWhatIsOpen(): void {
  const open = [...new Set(process.getActiveResourcesInfo())].join(", ");
  process.stderr.write(
    `The server has closed, but the process goes on: open are ${open}. ` +
      "Close what they belong to in onClosed, such as onClosed: () => registry.close()\n",
  );
}
