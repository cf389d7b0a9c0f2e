// The pool of docs/system-designs.md, with a process for each server.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { build } from "esbuild";
import { freePort } from "../../tooling/free-port.ts";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { noSignals } from "../../tooling/platform.ts";
import { until } from "../../tooling/until.ts";
import { failure } from "../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "./support.ts";

const contract = `import { service, string, unary } from "pipit";
const Jobs = service("example.Jobs", { run: unary(string, string, { idempotency: "safe" }) });`;
const printed = (name: string): string =>
  replaced(codeBlock("docs/system-designs.md", `// ${name}\n`), /import .*contract.ts";/, contract);

/** Logs its start. A job named `held` blocks its thread until the file `released` exists. */
const job = `import { appendFileSync, existsSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
appendFileSync("starts", workerData + " " + process.pid + "\\n");
if (workerData === "bug") throw new Error("A bug");
if (workerData === "poison") process.kill(process.pid, "SIGKILL");
while (workerData === "held" && !existsSync("released")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
parentPort.postMessage(workerData.toUpperCase());`;

/** Lets the test see that the server listens, and when a thread has ended. */
const probes = `import { appendFileSync } from "node:fs";
process.on("worker", (thread) => thread.on("exit", () => appendFileSync("exits", "x")));
process.on("disconnect", () => process.exit());
process.send("listening");`;

async function startPool(t: TestContext, size: number) {
  const cwd = mkdtempSync(join(tmpdir(), "pipit-pool-"));
  const children: ChildProcess[] = [];
  t.after(() => {
    for (const child of children) child.kill("SIGKILL");
    rmSync(cwd, { recursive: true, maxRetries: 10 });
  });
  writeFileSync(join(cwd, "job.mjs"), job);
  await build({
    stdin: { contents: printed("pool-server.ts") + probes, loader: "ts", resolveDir: import.meta.dirname },
    outfile: join(cwd, "server.mjs"),
    bundle: true,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
  });
  async function start(port: number): Promise<number> {
    const env = { ...process.env, PORT: String(port) };
    const child = spawn(process.execPath, ["server.mjs"], { cwd, env, stdio: ["ignore", "ignore", "ignore", "ipc"] });
    children.push(child);
    await once(child, "message");
    return port;
  }
  const ports: number[] = [];
  while (ports.length < size) ports.push(await start(await freePort()));
  const read = (name: string): string => readFileSync(join(cwd, name), { encoding: "utf8", flag: "a+" });
  return {
    async connect(): Promise<Untyped> {
      const given = { process: { env: { SERVERS: ports.map((port) => `127.0.0.1:${port}`).join() } } };
      const { client, run } = await importCode<Untyped>(printed("pool-client.ts"), { given });
      t.after(() => client.close({ graceMs: 0 }));
      return { run };
    },
    /** The processes that have started this job. */
    serversOf: (name: string) => children.filter(({ pid }) => read("starts").includes(`${name} ${pid}\n`)),
    exitCount: () => read("exits").length,
    release: () => writeFileSync(join(cwd, "released"), ""),
    async restart(child: ChildProcess): Promise<void> {
      child.kill("SIGKILL");
      await once(child, "exit");
      await start(ports[children.indexOf(child)] as number);
    },
  };
}

test("a burst waits in the client, and no job waits behind a long one", async (t) => {
  const pool = await startPool(t, 4);
  const jobs = await pool.connect();
  const held = jobs.run("held");
  const names = Array.from({ length: 12 }, (_, i) => `job${i}`);
  assert.deepEqual(
    await Promise.all(names.map((name) => jobs.run(name))),
    names.map((name) => name.toUpperCase()),
  );
  pool.release();
  assert.equal(await held, "HELD");
});

test("a second client gets the free server, and waits when there is none", async (t) => {
  const pool = await startPool(t, 2);
  const [ada, bob] = [await pool.connect(), await pool.connect()];
  const held = [ada.run("held")];
  await until(() => pool.serversOf("held").length === 1);
  assert.equal(await bob.run("bob"), "BOB");
  held.push(ada.run("held"));
  await until(() => pool.serversOf("held").length === 2);
  held.push(bob.run("late"));
  await failure(bob.run("impatient", AbortSignal.timeout(500)));
  pool.release();
  assert.deepEqual(await Promise.all(held), ["HELD", "HELD", "LATE"]);
  assert.equal(pool.serversOf("impatient").length, 0);
});

test("a cancellation ends the job's thread, and a job's exception does not end its server", async (t) => {
  const pool = await startPool(t, 1);
  const jobs = await pool.connect();
  const controller = new AbortController();
  const held = failure(jobs.run("held", controller.signal));
  await until(() => pool.serversOf("held").length === 1);
  const waiting = Array.from({ length: 5 }, () => jobs.run("next"));
  controller.abort();
  assert.equal((await held).code, "cancelled");
  assert.deepEqual(new Set(await Promise.all(waiting)), new Set(["NEXT"]));
  assert.equal(pool.exitCount(), 6);
  assert.equal((await failure(jobs.run("bug"))).code, "internal");
  assert.equal(await jobs.run("tea"), "TEA");
});

test("a job that is too large fails, and does not wait for a free server", async (t) => {
  const jobs = await (await startPool(t, 1)).connect();
  const error = await failure(jobs.run("x".repeat(5_000_000), AbortSignal.timeout(60_000)));
  assert.equal(error.code, "resource_exhausted");
});

test("a job moves to another server during a restart", async (t) => {
  const pool = await startPool(t, 2);
  const jobs = await pool.connect();
  const held = jobs.run("held");
  await until(() => pool.serversOf("held").length === 1);
  await pool.restart(pool.serversOf("held")[0] as ChildProcess);
  pool.release();
  assert.equal(await held, "HELD");
});

test("a poison job takes down only two servers of four, and the others serve a burst", async (t) => {
  const pool = await startPool(t, 4);
  const jobs = await pool.connect();
  assert.equal((await failure(jobs.run("poison"))).code, "unavailable");
  assert.equal(pool.serversOf("poison").length, 2);
  const burst = Array.from({ length: 8 }, () => jobs.run("tea"));
  assert.deepEqual(new Set(await Promise.all(burst)), new Set(["TEA"]));
});

test("a poison job is not sent again when its retry finds no free server", async (t) => {
  const pool = await startPool(t, 2);
  const jobs = await pool.connect();
  const held = jobs.run("held");
  await until(() => pool.serversOf("held").length === 1);
  const { code, handled } = await failure(jobs.run("poison", AbortSignal.timeout(60_000)));
  assert.match(`${code} ${handled}`, /^(resource_exhausted|unavailable) maybe$/);
  pool.release();
  assert.equal(await held, "HELD");
});

test("a job is not resent while its server is silent", { skip: noSignals }, async (t) => {
  const pool = await startPool(t, 2);
  const jobs = await pool.connect();
  const held = jobs.run("held");
  await until(() => pool.serversOf("held").length === 1);
  const [server] = pool.serversOf("held");
  server?.kill("SIGSTOP");
  await sleep(5000);
  server?.kill("SIGCONT");
  pool.release();
  assert.equal(await held, "HELD");
  assert.equal(pool.serversOf("held").length, 1);
});
