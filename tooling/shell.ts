import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";

/** Much longer than any command takes: a command that takes this long has hung. */
const timeoutMs = 600_000;

/** A command that runs in the background. */
export interface Running {
  /** Standard output and standard error so far. */
  output(): string;
  /** Resolves when the text has been printed. Rejects if the process ends without it. */
  prints(text: string | RegExp): Promise<void>;
  /** Resolves with the exit code. */
  ended(): Promise<number | null>;
  /** Kills the command's processes, and resolves when they have ended. */
  kill(): Promise<void>;
}

/** Runs command lines as a reader of the docs would type them. Kills the remaining processes when the test ends. */
export class Shell {
  readonly #children = new Set<ChildProcess>();

  constructor(t: TestContext) {
    t.after(() => {
      for (const { pid } of this.#children) if (pid !== undefined) killGroup(pid);
    });
  }

  /** Starts a command in its own process group. */
  start(line: string, cwd: string): Running {
    const child = spawn(line, {
      cwd,
      shell: "/bin/bash",
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
      // Without NODE_OPTIONS, no export condition can lead to the workspace's sources.
      env: { ...process.env, NODE_OPTIONS: "", NODE_TEST_CONTEXT: undefined, NO_COLOR: "1" },
    });
    this.#children.add(child);
    let isClosed = false;
    const closed = once(child, "close").then(() => {
      isClosed = true;
      this.#children.delete(child);
    });
    let output = "";
    let onOutput = (): void => {};
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
      onOutput();
    };
    child.stdout.on("data", collect);
    child.stderr.on("data", collect);
    const until = async (condition: () => boolean, what: string): Promise<void> => {
      let timer: NodeJS.Timeout | undefined;
      const met = new Promise<void>((resolve, reject) => {
        const fail = (): void => reject(new Error(`"${line}" did not ${what}:\n${output}`));
        onOutput = () => condition() && resolve();
        void closed.then(() => (condition() ? resolve() : fail()));
        timer = setTimeout(fail, timeoutMs);
      });
      onOutput();
      await met.finally(() => clearTimeout(timer));
    };
    return {
      output: () => output,
      prints: (text) =>
        until(() => (typeof text === "string" ? output.includes(text) : text.test(output)), `print ${text}`),
      ended: () => until(() => isClosed, "end").then(() => child.exitCode),
      kill() {
        if (child.pid !== undefined && !isClosed) killGroup(child.pid);
        return closed;
      },
    };
  }

  /** Runs a command to its end and asserts that it succeeds. Returns its output. */
  async run(line: string, cwd: string): Promise<string> {
    const command = this.start(line, cwd);
    assert.equal(await command.ended(), 0, `${line}:\n${command.output()}`);
    return command.output();
  }
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, "SIGKILL");
  } catch {
    // The process has ended.
  }
}
