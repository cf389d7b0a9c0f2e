// Runs in its own process: it sets flags of V8.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { runInNewContext } from "node:vm";
import workerThreads from "node:worker_threads";
import { collectGarbage, oldGenerationBytes } from "./system-heap.ts";

const mib = 2 ** 20;

test("the old generation has the size of the last flag, or else most of the heap", (t) => {
  const { execArgv, env } = process;
  t.after(() => Object.assign(process, { execArgv, env }));
  const sizeWith = (options: string, ...flags: string[]): number => {
    Object.assign(process, { execArgv: flags, env: { NODE_OPTIONS: options } });
    return oldGenerationBytes(500 * mib) / mib;
  };
  assert.equal(sizeWith("--max-old-space-size=100"), 100);
  assert.equal(sizeWith("--max-old-space-size=100", "--max_old_space_size=300", "--max-semi-space-size=1"), 300);
  assert.equal(sizeWith(""), 455);
});

test("a worker's old generation is what its young generation leaves, even if it sees no flag", (t) => {
  const { resourceLimits } = workerThreads;
  t.after(() => Object.assign(workerThreads, { resourceLimits }));
  Object.assign(workerThreads, { resourceLimits: { maxOldGenerationSizeMb: 4096, maxYoungGenerationSizeMb: 192 } });
  assert.equal(oldGenerationBytes(704 * mib), 512 * mib);
});

test("a collection frees garbage, and gives later contexts no gc function", async () => {
  const garbage = new WeakRef({});
  await setImmediate();
  collectGarbage("major");
  assert.equal(garbage.deref(), undefined);
  assert.equal(runInNewContext("typeof gc"), typeof globalThis.gc);
});
