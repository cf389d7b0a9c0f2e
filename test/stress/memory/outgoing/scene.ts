import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { after, type TestContext } from "node:test";
import { createClient, type PipitClient } from "pipit";
import { socketPath } from "../../../../tooling/platform.ts";
import { eventually, type Polling } from "../../../../tooling/until.ts";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { type Protocol, protocols } from "./contract.ts";
import { Link } from "./link.ts";
import type { Memory } from "./meter.ts";
import type { Commands, Setup } from "./server.ts";

const program = await bundled(new URL("./server.ts", import.meta.url));
// Compiling and discarding code would change the size of the heap during a test.
const child = fork(program.path, { execArgv: ["--no-opt", "--no-flush-bytecode"] });
after(async () => {
  child.kill();
  await program[Symbol.asyncDispose]();
});

/** Runs a command in the server's process. Only one may run at a time. */
export async function ask<K extends keyof Commands>(
  name: K,
  ...args: Parameters<Commands[K]>
): Promise<Awaited<ReturnType<Commands[K]>>> {
  child.send([name, ...args]);
  const [{ result }] = await once(child, "message");
  return result;
}

export const polling: Polling = { timeoutMs: 16_000, intervalMs: 100 };

/** Waits until `count` handlers wait for the command `release`. */
export function untilStarted(count: number): Promise<unknown> {
  return eventually(async () => assert.equal((await ask("counts")).started, count), polling);
}

/** Returns a function that measures how much the server's memory has grown since now. */
export async function startMeter(): Promise<() => Promise<Memory>> {
  const before = await ask("memory");
  return async () => {
    await ask("settle");
    const { bufferBytes, heapBytes } = await ask("memory");
    return { bufferBytes: bufferBytes - before.bufferBytes, heapBytes: heapBytes - before.heapBytes };
  };
}

/** A server behind a link. */
export interface Scene {
  readonly link: Link;
  connect(): PipitClient;
}

/** Starts a server, which ends with the test, as do its clients. */
export async function openScene(t: TestContext, setup: Setup): Promise<Scene> {
  const { transport, clientTransport = transport, scheme = "" } = protocols[setup.protocol] as Protocol;
  const path = socketPath();
  await ask("listen", setup, path);
  const link = new Link(path);
  const target = scheme + (await link.listen());
  const clients: PipitClient[] = [];
  t.after(async () => {
    link.close();
    await Promise.all(clients.map((client) => client.close({ graceMs: 0 })));
    await ask("finish");
    await ask("close");
  });
  return {
    link,
    connect() {
      const client = createClient({
        target,
        transport: clientTransport(),
        retries: false,
        defaults: { timeoutMs: 120_000 },
        limits: { keepaliveMs: 600_000 },
        connection: { connectTimeoutMs: 60_000 },
      });
      clients.push(client);
      return client;
    },
  };
}
