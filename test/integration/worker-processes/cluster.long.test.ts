import assert from "node:assert/strict";
import cluster, { type Worker } from "node:cluster";
import { once } from "node:events";
import { test } from "node:test";
import { noSignals } from "../../../tooling/platform.ts";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";
import { WorkerCaller } from "./call-workers.ts";

const workerCount = 4;

test("all workers of node:cluster get calls, and end by themselves when they are replaced, without a failed call", {
  skip: noSignals,
  timeout: 120_000,
}, async () => {
  await using program = await bundled(new URL("./worker.ts", import.meta.url));
  await using caller = new WorkerCaller();
  const env = { SEED: await caller.open() };
  cluster.setupPrimary({ exec: program.path, execArgv: [] });
  const start = async (): Promise<Worker> => {
    const worker = cluster.fork(env);
    await once(worker, "message");
    return worker;
  };
  try {
    const workers = await Promise.all(Array.from({ length: workerCount }, start));
    await caller.sees(workerCount);
    const served = await caller.call(2000);
    assert.equal(served.size, workerCount);
    for (const [worker, calls] of served) assert.ok(calls >= 200, `worker ${worker} got ${calls} of 2,000 calls`);

    let isReplacing = true;
    const meanwhile = caller.callWhile(() => isReplacing);
    for (const worker of workers) {
      await start();
      const exited = once(worker, "exit");
      worker.process.kill("SIGTERM");
      assert.deepEqual(await exited, [0, null]);
    }
    isReplacing = false;
    await meanwhile;
    await caller.sees(workerCount);
    assert.equal((await caller.call(1000)).size, workerCount);
    assert.deepEqual(caller.failures, []);
  } finally {
    for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill("SIGKILL");
  }
});
