import { spawn } from "node:child_process";
import { delimiter, join, resolve as resolvePath } from "node:path";
import { createInterface } from "node:readline";
import { isWindows } from "./platform.ts";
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
  /** Called with each line of the output as it comes. */
  readonly onLine?: (line: string) => void;
}

/**
 * Runs a command to its end, without standard input. The workspace's tools are in its PATH; `node` is the Node that runs this. Never
 * rejects: a failure is in the result.
 */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const { cwd = root, env = {}, timeoutMs, show = false, onLine } = options;
  const startMs = performance.now();
  const path = `${join(root, "node_modules/.bin")}${delimiter}${process.env["PATH"] ?? ""}`;
  const program = command === "node" ? process.execPath : command;
  // On Windows, npm and the workspace's tools are `.cmd` files, which only a shell can start.
  const shell = isWindows && program !== process.execPath;
  return new Promise((resolve) => {
    const child = spawn(shell ? [program, ...args].map(quoteForCmd).join(" ") : program, shell ? [] : args, {
      shell,
      cwd: resolvePath(root, cwd),
      // With NODE_TEST_CONTEXT, a child that uses node:test would report in the binary format of this test's runner.
      env: { ...process.env, NODE_TEST_CONTEXT: undefined, TURBO_TELEMETRY_DISABLED: "1", PATH: path, ...env },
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
    if (onLine !== undefined) {
      for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", onLine);
    }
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

/** Quotes an argument for cmd.exe, but only if needed: a `.cmd` file started by a quoted name mistakes its own folder. */
function quoteForCmd(argument: string): string {
  if (/^[\w@./:=\\-]+$/.test(argument)) return argument;
  // Backslashes are escapes only before a quote.
  return `"${argument.replaceAll(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}
