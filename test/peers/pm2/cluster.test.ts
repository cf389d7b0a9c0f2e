// The node:cluster recipe of docs/systemd-and-pm2.md, as printed, with a fixed number of workers.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { userMetadata } from "pipit";
import { DocumentedProgram } from "../../../packages/registry/peers/machines/documented-program.ts";
import { freePort } from "../../../tooling/free-port.ts";
import { replaced } from "../../../tooling/manual.ts";
import { WorkerCaller } from "../../integration/worker-processes/call-workers.ts";

const workerCount = 2;

test("the primary's workers all get calls, a crashed one is replaced, and SIGTERM ends them all", {
  timeout: 180_000,
}, async (t) => {
  const program = new DocumentedProgram("docs/systemd-and-pm2.md", "Use all CPU cores");
  t.after(() => program.close());
  const [port, key] = [await freePort(), randomBytes(32)];
  const standIn = `export * from ${JSON.stringify(join(import.meta.dirname, "programs/shop.ts"))};`;
  program.write({
    "contract.ts": standIn,
    "handlers.ts": standIn,
    "primary.ts": replaced(program.files.get("primary.ts") ?? "", "availableParallelism()", String(workerCount)),
    ".env": `SEEDS=127.0.0.1:${port}\nGOSSIP_KEY=${key.toString("base64")}\n`,
  });
  for (const name of ["server.ts", "primary.ts"]) await program.bundle(name, join(program.folder, name));

  const primary = spawn(process.execPath, ["primary.ts"], {
    cwd: program.folder,
    env: { ...process.env, GOSSIP_PORT: String(port) },
    stdio: ["ignore", "ignore", "inherit"],
  });
  // Workers exit when their primary is gone.
  t.after(() => primary.kill("SIGKILL"));
  const exit = once(primary, "exit");
  await using caller = new WorkerCaller(
    { seeds: [`127.0.0.1:${port}`], keys: [key] },
    { ...program.asGateway(), defaults: { metadata: userMetadata({ user: { id: "ada", roles: [] } }) } },
  );
  const workers = new Set<string>();
  const callUntilAnsweredBy = async (count: number): Promise<void> => {
    while (workers.size < count) {
      t.signal.throwIfAborted();
      for (const worker of (await caller.call(100)).keys()) workers.add(worker);
    }
  };
  await caller.sees(workerCount);
  await callUntilAnsweredBy(workerCount);
  assert.deepEqual(caller.failures, []);

  process.kill(Number([...workers][0]), "SIGKILL");
  await callUntilAnsweredBy(workerCount + 1);

  primary.kill("SIGTERM");
  assert.deepEqual(await exit, [0, null]);
  for (const worker of workers) assert.throws(() => process.kill(Number(worker), 0), { code: "ESRCH" });
});
