import assert from "node:assert/strict";
import { test } from "node:test";
import { openWritable, registration, registrySuite, suiteService } from "../../test/registry-suite.ts";
import { leaseScene, removalSuite } from "../../test/removal-suite.ts";
import { memoryRegistry } from "./memory-registry.ts";

registrySuite("memoryRegistry", { open: () => openWritable(memoryRegistry()) });

test("a full memory registry refuses another instance, and accepts it after a release", async () => {
  const registry = memoryRegistry({ maxInstances: 1 });
  const lease = await registry.register(registration("a"));
  await assert.rejects(registry.register(registration("b")), /Cannot register "b": 1 instances are registered/);
  await lease.release();
  await registry.register(registration("b"));
});

test("a registry refuses iterators beyond its limit, and accepts one after another has ended", async () => {
  const registry = memoryRegistry({ maxWatchers: 1 });
  const one = registry.watch(suiteService)[Symbol.asyncIterator]();
  const two = registry.watch(suiteService)[Symbol.asyncIterator]();
  await one.next();
  await assert.rejects(two.next(), /Cannot watch service "suite.Service": 1 watchers are open/);
  await one.return?.();
  assert.equal((await two.next()).done, false);
});

test("registering many instances builds one snapshot, for the first reader", async () => {
  const registry = memoryRegistry();
  for (let i = 0; i < 100; i++) await registry.register(registration(`i${i}`));
  const listed = await registry.list(suiteService);
  assert.deepEqual([listed.instances.length, listed.revision], [100, 1]);
  for (let i = 100; i < 200; i++) await registry.register(registration(`i${i}`));
  for await (const watched of registry.watch(suiteService)) {
    assert.deepEqual([watched.instances.length, watched.revision], [200, 2]);
    break;
  }
});

removalSuite("setServing in memoryRegistry", (t) => {
  const registry = memoryRegistry();
  return leaseScene(t, () => registry);
});

test("an unchanged instance is the same object in the next list", async () => {
  const registry = memoryRegistry();
  await registry.register(registration("a"));
  const [before] = (await registry.list(suiteService)).instances;
  await registry.register(registration("b"));
  assert.equal((await registry.list(suiteService)).instances[0], before);
});
