import { type ChildProcess, spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { startProgram } from "./child.ts";

/** Starts processes that do not outlive this one, even if it is killed while they are frozen. */
export class Nursery {
  readonly #janitor: ChildProcess;

  /** @param folder is deleted when this process has ended */
  constructor(folder: string) {
    const janitor = fileURLToPath(new URL("janitor.ts", import.meta.url));
    this.#janitor = spawn(process.execPath, [...process.execArgv, janitor, folder], {
      stdio: ["pipe", "ignore", "inherit"],
      detached: true,
    });
    // So that this process can end before the janitor does.
    this.#janitor.unref();
    this.#janitor.stdin?.on("error", () => {});
  }

  /** Starts a program with its settings in the first argument. `ready` waits until it serves. */
  start(file: string, settings: object): ChildProcess {
    const child = startProgram(file, settings);
    this.#janitor.stdin?.write(`+${child.pid}\n`);
    child.once("exit", () => this.#janitor.stdin?.write(`-${child.pid}\n`));
    return child;
  }

  /** Kills what still runs, and deletes the folder. */
  close(): void {
    this.#janitor.stdin?.end();
  }
}
