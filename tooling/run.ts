import { spawn } from "node:child_process";
import { join, resolve as resolvePath } from "node:path";
import { root } from "./repository.ts";

/** The result of a command. */
export interface RunResult {
  readonly ok: boolean;
  /** Standard output and standard error, in the order they came. */
  readonly output: string;
  readonly durationMs: number;
}

/** Options of {@link run}. */
export interface RunOptions {
  /** Working folder, relative to the root or absolute. Default: the root. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Ends the command after this time, which counts as a failure. Default: never. */
  readonly timeoutMs?: number;
  /** Prints the output as it comes. Default: false. */
  readonly show?: boolean;
}

/**
 * Runs a command to its end, without standard input. The workspace's tools are in its PATH; `node` is the Node that runs this. Never
 * rejects: a failure is in the result.
 */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const { cwd = root, env = {}, timeoutMs, show = false } = options;
  const startMs = performance.now();
  const path = `${join(root, "node_modules/.bin")}:${process.env["PATH"] ?? ""}`;
  return new Promise((resolve) => {
    const child = spawn(command === "node" ? process.execPath : command, args, {
      cwd: resolvePath(root, cwd),
      env: { ...process.env, TURBO_TELEMETRY_DISABLED: "1", PATH: path, ...env },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: timeoutMs,
    });
    let output = "";
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
      if (show) process.stdout.write(chunk);
    };
    child.stdout.on("data", collect);
    child.stderr.on("data", collect);
    const end = (ok: boolean): void => resolve({ ok, output, durationMs: performance.now() - startMs });
    child.on("error", (error) => {
      output += `Cannot run ${command}: ${error.message}\n`;
      end(false);
    });
    child.on("close", (code, signal) => {
      if (signal !== null)
        output += `${command} ended by ${signal}${timeoutMs === undefined ? "" : ` (limit ${timeoutMs} ms)`}\n`;
      end(code === 0);
    });
  });
}
