import assert from "node:assert/strict";
import { test } from "node:test";
import workerThreads from "node:worker_threads";
import { oldGenerationBytes } from "./system-heap.ts";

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
  assert.equal(sizeWith("--max-old-space-size-percentage=2"), 308);
});

test("a worker's old generation has the size of its resource limit, unless a flag has lowered the heap", (t) => {
  const { resourceLimits } = workerThreads;
  t.after(() => Object.assign(workerThreads, { resourceLimits }));
  Object.assign(workerThreads, { resourceLimits: { maxOldGenerationSizeMb: 256 } });
  assert.equal(oldGenerationBytes(352 * mib), 256 * mib);
  Object.assign(workerThreads, { resourceLimits: { maxOldGenerationSizeMb: 4096 } });
  assert.deepEqual([oldGenerationBytes(704 * mib), oldGenerationBytes(150 * mib)], [512 * mib, 50 * mib]);
});
