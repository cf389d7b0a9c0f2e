// The options that scripts/support/run-tests.ts gives to test processes, such as this one.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";

test("a test can start a worker thread, which inherits the options of its process", async () => {
  const source = 'import { parentPort } from "node:worker_threads"; parentPort.postMessage("started");';
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`));
  assert.deepEqual(await once(worker, "message"), ["started"]);
});
