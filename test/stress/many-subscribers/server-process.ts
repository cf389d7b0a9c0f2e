import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

/**
 * Starts `server.ts`. If it fails, as it does when its heap is full, this process fails too.
 * Returns a function that shuts it down gracefully, and returns its peak resident memory in MiB.
 */
export async function startServer(nodeArguments: readonly string[]): Promise<() => Promise<number>> {
  const child = spawn(process.execPath, nodeArguments, { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit").then(([code, signal]) =>
    assert.equal(code, 0, `The server ended with ${code ?? signal}`),
  );
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  await lines.next();
  return async () => {
    child.kill("SIGTERM");
    await exited;
    return Math.ceil(Number((await lines.next()).value) / 1024);
  };
}
