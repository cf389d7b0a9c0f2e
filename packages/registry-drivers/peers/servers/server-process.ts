import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** How to run a server. */
export interface ServerCommand {
  readonly name: string;
  /** The command with its arguments, for this folder. */
  command(folder: string): readonly [string, ...string[]];
  /** Further environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** Whether it takes requests. */
  isReady(): Promise<boolean>;
}

/** Longest start, in milliseconds. The machine may be busy. */
const startLimitMs = 60_000;

/** A server of others, with a folder of its own for its data. */
export class ServerProcess {
  readonly #server: ServerCommand;
  readonly #folder: string;
  #child: ChildProcess | undefined;
  #output = "";

  constructor(server: ServerCommand) {
    this.#server = server;
    this.#folder = mkdtempSync(join(tmpdir(), `pipit-${server.name}-`));
    process.once("exit", () => this.#child?.kill("SIGKILL"));
  }

  /** Starts it, unless it runs. Resolves when it takes requests. */
  async start(): Promise<void> {
    if (this.#child !== undefined) return;
    const [command, ...args] = this.#server.command(this.#folder);
    const env = { ...process.env, ...this.#server.env };
    const child = spawn(command, args, { cwd: this.#folder, env, stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    for (const output of [child.stdout, child.stderr]) {
      output.on("data", (text) => (this.#output = (this.#output + String(text)).slice(-5_000)));
    }
    child.on("error", (error) => (this.#output += error.message));
    const endMs = performance.now() + startLimitMs;
    while (!(await this.#server.isReady().catch(() => false))) {
      await sleep(50); // also lets a failed spawn tell why
      if (child.exitCode !== null || child.pid === undefined || performance.now() > endMs) {
        throw new Error(`${this.#server.name} did not start:\n${this.#output}`);
      }
    }
  }

  /** Kills it, as a crash would. */
  async stop(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const exited = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGKILL");
    await exited;
  }

  /** Suspends it, as a hung machine would, or resumes it. */
  setPaused(isPaused: boolean): void {
    this.#child?.kill(isPaused ? "SIGSTOP" : "SIGCONT");
  }

  /** Deletes the data of the stopped server. */
  wipe(): void {
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder);
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
