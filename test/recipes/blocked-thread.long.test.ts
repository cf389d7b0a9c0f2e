// The limits that docs/troubleshooting.md gives to the client of a worker thread that blocks.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { build } from "esbuild";
import { type ClientOptions, createClient, service, string, unary } from "pipit";

const Jobs = service("example.Jobs", { run: unary(string, string) });

/** The job `block` blocks the thread until the test sets `workerData[0]`. */
const program = `import { parentPort, workerData } from "node:worker_threads";
import { createServer, service, string, unary } from "pipit";
const Jobs = service("example.Jobs", { run: unary(string, string) });
function run(job) {
  if (job !== "block") return job;
  parentPort.postMessage("blocked");
  Atomics.wait(workerData, 0, 0);
  return job;
}
const { port } = await createServer({ overloadProtection: false }).handle(Jobs, { run }).listen({ port: 0 });
parentPort.postMessage(port);`;

test("without keepalive and handshake timeout, calls outlast a block that fails other clients", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pipit-thread-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const outfile = join(folder, "server.mjs");
  const stdin = { contents: program, resolveDir: import.meta.dirname };
  await build({ stdin, outfile, bundle: true, platform: "node", format: "esm", conditions: ["pipit-source"] });
  const released = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(outfile, { workerData: released, execArgv: [] });
  t.after(() => thread.terminate());
  const [port] = (await once(thread, "message")) as [number];
  function connect(limits?: ClientOptions["limits"]) {
    const client = createClient({ target: `127.0.0.1:${port}`, limits });
    t.after(() => client.close({ graceMs: 0 }));
    return client.service(Jobs, { timeoutMs: 600_000 });
  }
  const withDefaults = connect();
  await withDefaults.run("connect");

  const limits = { keepaliveMs: Infinity, handshakeTimeoutMs: Infinity };
  const running = connect(limits).run("block");
  await once(thread, "message");
  const connecting = connect(limits).run("next");
  await assert.rejects(withDefaults.run("lost"), { code: "unavailable" });
  // Outlasts a default handshake timeout, whenever that of `connecting` would have begun.
  await assert.rejects(connect().run("lost", { timeoutMs: 11_000 }));
  Atomics.store(released, 0, 1);
  Atomics.notify(released, 0);
  assert.deepEqual(await Promise.all([running, connecting]), ["block", "next"]);
});
