import { freezeIfAsked } from "./processes/freezer.ts";

/** The message that a process sends to its parent when it has started, or could not. */
export type ProcessMessage =
  /** `url` is an address that it serves, if its parent needs to know one. */
  { readonly type: "ready"; readonly url?: string } | { readonly type: "failed"; readonly reason: string };

/**
 * Leaves the end of this process to its parent: Ctrl-C, which reaches every process of the terminal, is ignored, and the process ends at once when
 * the parent has ended. The parent can also freeze it.
 */
export function followParent(): void {
  process.on("SIGINT", () => {});
  process.on("disconnect", () => process.exit(0));
  process.on("message", freezeIfAsked);
}

/** Sends a message to the parent. */
export function notifyParent(message: ProcessMessage): void {
  process.send?.(message);
}

/** The message by which a parent asks for a graceful shutdown. It replaces SIGTERM, which kills a process on Windows. */
export const stopMessage = "stop";

/**
 * On SIGTERM or the parent's request, calls `stop` and then ends the process; with exit code 1 and a message that begins with `name` if
 * `stop` fails.
 */
export function stopWhenAsked(name: string, stop: () => Promise<void>): void {
  let isStopping = false;
  const shutDown = (): void => {
    if (isStopping) return;
    isStopping = true;
    void stop().then(
      () => process.exit(0),
      (error: unknown) => {
        console.error(`${name} could not stop in order:`, error);
        process.exit(1);
      },
    );
  };
  process.once("SIGTERM", shutDown).on("message", (message) => {
    if (message === stopMessage) shutDown();
  });
}
