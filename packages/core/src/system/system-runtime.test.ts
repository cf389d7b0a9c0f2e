// Runs in its own process: replaces `process.getBuiltinModule`, and functions of `node:v8`.
import assert from "node:assert/strict";
import { totalmem } from "node:os";
import { test } from "node:test";
import v8 from "node:v8";
import type * as Heap from "./system-heap.ts";
import type * as Runtime from "./system-runtime.ts";

const isBun = "Bun" in globalThis;
const needsNode = (isBun || "Deno" in globalThis || !("getBuiltinModule" in process)) && "Jest runs on Node";

test("the event loop is real although Jest's fake timers were enabled first", { skip: needsNode }, async (context) => {
  const { getBuiltinModule } = process;
  const fake = Object.assign(() => [0, 0], { clock: {} });
  const copy = { nextTick: fake, hrtime: fake };
  context.mock.method(process, "getBuiltinModule", (id: string) =>
    id === "node:process" ? copy : getBuiltinModule(id),
  );
  const { eventLoop } = (await import(new URL("system-runtime.ts?jest", import.meta.url).href)) as typeof Runtime;
  assert.ok(eventLoop.now() > 0);
  await new Promise<void>((resolve) => eventLoop.nextTick(resolve));
});

test("on Bun, only the first heap sample visits every object", async () => {
  const { heapStatistics } = await import("./system-heap.ts");
  const { limitBytes } = heapStatistics();
  const { getHeapStatistics } = v8;
  let visits = 0;
  v8.getHeapStatistics = () => (visits++, getHeapStatistics());
  const sample = heapStatistics();
  v8.getHeapStatistics = getHeapStatistics;
  assert.deepEqual([visits, sample.limitBytes, sample.usedBytes > 0], [isBun ? 0 : 1, limitBytes, true]);
});

test("a small heap limit counts without V8's young generation, unless the machine is small", {
  skip: needsNode,
}, async (t) => {
  const mib = 2 ** 20;
  const isLargeMachine = totalmem() > 1024 * mib;
  for (const [heapMib, containerMib, expectedMib] of [
    [224, 0, isLargeMachine ? 128 : 224],
    [320, 512, 320],
    [160, 0, isLargeMachine ? 80 : 160],
    [64, 0, 64],
    [560, 0, 560],
  ] as const) {
    t.mock.method(v8, "getHeapStatistics", () => ({ used_heap_size: 1, heap_size_limit: heapMib * mib }));
    t.mock.method(process, "constrainedMemory", () => containerMib * mib);
    const url = new URL(`system-heap.ts?${heapMib}-${containerMib}`, import.meta.url);
    const { heapStatistics } = (await import(url.href)) as typeof Heap;
    assert.equal(heapStatistics().limitBytes, expectedMib * mib);
    t.mock.restoreAll();
  }
});
