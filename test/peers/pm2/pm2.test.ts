import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { userMetadata } from "pipit";
import { DocumentedProgram } from "../../../packages/registry/peers/machines/documented-program.ts";
import { freePort } from "../../../tooling/free-port.ts";
import { replaced } from "../../../tooling/manual.ts";
import { WorkerCaller } from "../../integration/worker-processes/call-workers.ts";

const workerCount = 4;

test("PM2 starts the workers of the operations page, which all get calls, and reloads them without a failed call or a SIGKILL", {
  timeout: 180_000,
}, async (t) => {
  const program = new DocumentedProgram("docs/systemd-and-pm2.md", "Use all CPU cores");
  t.after(() => program.close());
  const [port, key] = [await freePort(), randomBytes(32)];
  await using pm2 = await Pm2.open(program, port, key);
  await pm2.run("start", "ecosystem.config.cjs");
  await using caller = new WorkerCaller(
    { seeds: [`127.0.0.1:${port}`], keys: [key] },
    { ...program.asGateway(), defaults: { metadata: userMetadata({ user: { id: "ada", roles: [] } }) } },
  );
  await caller.sees(workerCount);
  const served = await caller.call(2000);
  assert.equal(served.size, workerCount);
  for (const [worker, calls] of served) assert.ok(calls >= 200, `worker ${worker} got ${calls} of 2,000 calls`);

  let isReloading = true;
  const meanwhile = caller.callWhile(() => isReloading);
  await pm2.run("reload", "shop");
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

  /** @param port for the gossip of `seed.ts` */
  static async open(program: DocumentedProgram, port: number, key: Buffer): Promise<Pm2> {
    const folder = await mkdtemp(join(tmpdir(), "pipit-pm2-"));
    const standIn = `export * from ${JSON.stringify(join(import.meta.dirname, "programs/shop.ts"))};`;
    program.write({ "contract.ts": standIn, "handlers.ts": standIn });
    for (const name of ["server.ts", "seed.ts"]) await program.bundle(name, join(folder, name));
    await cp(join(program.folder, "secrets"), join(folder, "secrets"), { recursive: true });
    const files = {
      "ecosystem.config.cjs": replaced(program.files.get("ecosystem.config.cjs") ?? "", '"max"', String(workerCount)),
      ".env": `GOSSIP_PORT=7946\nSEEDS=127.0.0.1:7946\nGOSSIP_KEY=${key.toString("base64")}\n`,
      "package.json": '{ "type": "module" }',
    };
    for (const [name, text] of Object.entries(files)) {
      await writeFile(join(folder, name), text.replaceAll("7946", String(port)));
    }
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
