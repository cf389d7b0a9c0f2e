import type { ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Stops a process without ending it. Returns a function that lets it continue. */
export type Freezer = (child: ChildProcess) => () => void;

/** Asks a process to stop itself: by SIGSTOP, or by blocking while the folder `marker` exists. */
interface FreezeMessage {
  readonly type: "freeze";
  readonly marker?: string;
}

/** How often a blocked process checks whether it may continue, in milliseconds. */
const pollMs = 10;

/** Freezes without signals, for Windows: the process blocks its event loop until a temporary folder is removed. */
export const freezeByBlocking: Freezer = (child) => {
  const marker = mkdtempSync(join(tmpdir(), "pipit-frozen-"));
  const thaw = (): void => {
    child.off("exit", thaw);
    rmSync(marker, { recursive: true, force: true });
  };
  child.once("exit", thaw);
  child.send({ type: "freeze", marker } satisfies FreezeMessage);
  return thaw;
};

const hasSigstop = process.platform !== "win32";

/** Freezes a process wherever it is. */
export const freezeAtOnce: Freezer = (child) => {
  if (!hasSigstop) return freezeByBlocking(child);
  child.kill("SIGSTOP");
  return () => void child.kill("SIGCONT");
};

/** Freezes a process between two turns of its event loop, where it holds no lock of a database file that others use. */
export const freezeBetweenTurns: Freezer = (child) => {
  if (!hasSigstop) return freezeByBlocking(child);
  child.send({ type: "freeze" } satisfies FreezeMessage);
  return () => void child.kill("SIGCONT");
};

/** Handles a message from the parent, in the process that is to be frozen. */
export function freezeIfAsked(message: unknown): void {
  const { type, marker } = message as Partial<FreezeMessage>;
  if (type !== "freeze") return;
  if (marker === undefined) return void process.kill(process.pid, "SIGSTOP");
  const cell = new Int32Array(new SharedArrayBuffer(4));
  while (existsSync(marker)) Atomics.wait(cell, 0, 0, pollMs);
}
