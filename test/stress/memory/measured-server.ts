/** Runs a server in a process of its own, with the memory that a test chooses. */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";
import type { Report } from "./report-to-parent.ts";

/** Node's flags for a process, and the size of the container in which it believes itself to be. */
export interface Memory {
  readonly flags: readonly string[];
  readonly containerBytes?: number;
}

/** The sizes at which a server with default options must survive. */
export const memories = {
  "a heap of 128 MB": { flags: ["--max-old-space-size=128"] },
  "a heap of 512 MB": { flags: ["--max-old-space-size=512"] },
  "a heap of 4 GB": { flags: ["--max-old-space-size=4096"] },
  // The heap that Node chooses in such a container.
  "a container of 512 MB": { flags: ["--max-old-space-size=256", "--max-semi-space-size=4"], containerBytes: 2 ** 29 },
} as const satisfies Record<string, Memory>;

/** A server's process. */
export interface MeasuredServer {
  readonly port: number;
  /** Fails if the process has ended, or has outgrown its container. */
  report(): Promise<Report>;
  readonly hasEnded: boolean;
}

/** Starts a program that calls `reportToParent`, and ends it with the test. */
export async function startMeasured(
  t: TestContext,
  program: string,
  args: readonly string[],
  { flags, containerBytes = Infinity }: Memory,
): Promise<MeasuredServer> {
  const child = fork(program, args, {
    execArgv: [...flags],
    env: { ...process.env, CONTAINER_BYTES: String(containerBytes) },
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  t.after(() => child.kill("SIGKILL"));
  let output = "";
  child.stderr?.on("data", (text) => (output = (output + text).slice(0, 1000)));
  const ended = once(child, "close").then(() => []);
  async function receive(): Promise<Report> {
    const [report] = (await Promise.race([ended, once(child, "message")])) as [Report?];
    assert.ok(report, `The server ended: ${output}`);
    assert.ok(report.peakBytes < containerBytes, `The server took ${Math.round(report.peakBytes / 2 ** 20)} MiB`);
    return report;
  }
  const { port } = await receive();
  return {
    port,
    report: () => (child.send("report", () => {}), receive()),
    get hasEnded() {
      return !child.connected;
    },
  };
}
