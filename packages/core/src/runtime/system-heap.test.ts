// Runs in its own process: it sets flags of V8.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { runInNewContext } from "node:vm";
import workerThreads from "node:worker_threads";
import { collectGarbage, oldGenerationBytes } from "./system-heap.ts";

const mib = 2 ** 20;
const skip = ("Bun" in globalThis || "Deno" in globalThis) && "only Node has these flags and limits";

test("the old generation has the size of the last flag if that is in force, or else most of the heap", {
  skip,
}, (t) => {
  const { execArgv, env } = process;
  t.after(() => Object.assign(process, { execArgv, env }));
  const sizeWith = (options: string, ...flags: string[]): number => {
    Object.assign(process, { execArgv: flags, env: { NODE_OPTIONS: options } });
    return oldGenerationBytes(560 * mib) / mib;
  };
  assert.equal(sizeWith("--max-old-space-size=512"), 512);
  assert.equal(sizeWith("--max-old-space-size=512", "--max_old_space_size=368"), 368);
  assert.deepEqual(
    ["", "--max-old-space-size=176", "--max-old-space-size=4096"].map((text) => sizeWith(text)),
    [532, 532, 532],
  );
});

test("a worker's old generation has the size of its resource limit, whatever the young one's is", { skip }, (t) => {
  const { resourceLimits } = workerThreads;
  t.after(() => Object.assign(workerThreads, { resourceLimits }));
  Object.assign(workerThreads, { resourceLimits: { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 192 } });
  assert.deepEqual([oldGenerationBytes(448 * mib), oldGenerationBytes(259 * mib)], [256 * mib, 256 * mib]);
});

test("Bun's heap has no limit", { skip }, (t) => {
  t.after(() => Reflect.deleteProperty(process.versions, "bun"));
  Reflect.set(process.versions, "bun", "1.5.0");
  assert.equal(oldGenerationBytes(168 * mib), Number.POSITIVE_INFINITY);
});

test("a collection frees garbage, calls no global of the application, and gives later contexts no gc", {
  skip,
}, async (t) => {
  const before = runInNewContext("typeof gc");
  if (before === "undefined") {
    Reflect.set(globalThis, "gc", () => assert.fail("The application's function was called"));
    t.after(() => Reflect.deleteProperty(globalThis, "gc"));
  }
  const garbage = new WeakRef({});
  await setImmediate();
  collectGarbage("major");
  assert.deepEqual([garbage.deref(), runInNewContext("typeof gc")], [undefined, before]);
});
