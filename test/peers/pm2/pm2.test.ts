import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { build } from "esbuild";
import { freePort } from "../../../tooling/free-port.ts";
import { WorkerCaller } from "../../integration/worker-processes/call-workers.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const workerCount = 4;

test("PM2 starts the workers of the operations page, which all get calls, and reloads them without a failed call or a SIGKILL", {
  timeout: 180_000,
}, async () => {
  const port = await freePort();
  await using pm2 = await Pm2.open(port);
  await pm2.run("start", "ecosystem.config.cjs");
  await using caller = new WorkerCaller([`127.0.0.1:${port}`]);
  await caller.sees(workerCount);
  const served = await caller.call(2000);
  assert.equal(served.size, workerCount);
  for (const [worker, calls] of served) assert.ok(calls >= 200, `worker ${worker} got ${calls} of 2,000 calls`);

  let isReloading = true;
  const meanwhile = caller.callWhile(() => isReloading);
  await pm2.run("reload", "quotes");
  isReloading = false;
  await meanwhile;
  const after = await caller.call(100);
  assert.deepEqual(
    [...after.keys()].filter((worker) => served.has(worker)),
    [],
    "old workers have gone",
  );
  assert.deepEqual(caller.failures, []);
  const log = await readFile(join(pm2.folder, "home/pm2.log"), "utf8");
  assert.equal(log.match(/exited with code \[0\]/gu)?.length, workerCount);
  assert.doesNotMatch(log, /SIGKILL/u);
});

/** A PM2 of its own, in a folder with the programs of `docs/systemd-and-pm2.md`. */
class Pm2 implements AsyncDisposable {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** @param port for the gossip of `seed.js` */
  static async open(port: number): Promise<Pm2> {
    const folder = await mkdtemp(join(tmpdir(), "pipit-pm2-"));
    const page = await readFile(join(root, "docs/systemd-and-pm2.md"), "utf8");
    for (const [, code = "", name = ""] of page.matchAll(/```js\n(\/\/ ([\w.]+)[\s\S]*?)```/gu)) {
      const text = code.replaceAll("7946", String(port)).replace('"max"', String(workerCount));
      await writeFile(join(folder, name), name.endsWith(".cjs") ? text : await bundle(text));
    }
    await writeFile(join(folder, "package.json"), '{ "type": "module" }');
    return new Pm2(folder);
  }

  async run(...args: readonly string[]): Promise<void> {
    const env = { ...process.env, PM2_HOME: join(this.folder, "home") };
    await promisify(execFile)(process.execPath, [process.env["PM2"] ?? "", ...args], { cwd: this.folder, env });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.run("kill");
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** The program in one file, with Pipit from its sources and the contract that the test calls. */
async function bundle(program: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents: program, resolveDir: fileURLToPath(new URL("programs/", import.meta.url)) },
    bundle: true,
    write: false,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
    logLevel: "silent",
  });
  return outputFiles[0]?.text ?? "";
}
