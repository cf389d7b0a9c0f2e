import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type ProcessMessage, stopMessage } from "../parent.ts";

/** Longest time from start to "ready", in milliseconds. On a busy machine a dozen processes start at once. */
const readyTimeoutMs = 60_000;

/** Starts a program with its settings in the first argument. It has a pipe to this process, and ends when that closes. */
export function startProgram(file: string, settings: object): ChildProcess {
  return spawn(process.execPath, ["--enable-source-maps", file, JSON.stringify(settings)], {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
}

/** Asks a program that uses `stopWhenAsked` to shut down gracefully. */
export function askToStop(child: ChildProcess): void {
  // Sending fails only if the channel has closed, and then the program ends by itself.
  child.send(stopMessage, () => {});
}

/** Resolves with the process's message when it serves. @throws Error that names the instance if it cannot start */
export async function ready(
  id: string,
  child: ChildProcess,
): Promise<Extract<ProcessMessage, { readonly type: "ready" }>> {
  const gone = new AbortController();
  const timeout = setTimeout(() => gone.abort(), readyTimeoutMs);
  const onExit = (): void => gone.abort();
  child.once("exit", onExit);
  try {
    const [message] = (await once(child, "message", { signal: gone.signal })) as [ProcessMessage];
    if (message.type === "failed") throw new Error(`Cannot start ${id}: ${message.reason}`);
    return message;
  } catch (error) {
    if (!gone.signal.aborted) throw error;
    throw new Error(`Cannot start ${id}: it ended, or was silent for ${readyTimeoutMs} ms, before it listened`, {
      cause: error,
    });
  } finally {
    clearTimeout(timeout);
    child.removeListener("exit", onExit);
  }
}
