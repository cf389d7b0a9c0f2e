// The work for one change must not repeat for the unchanged instances. The tests count operations instead of time.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { InstanceView } from "@pipit/core";
import { warningsOf } from "../../../tooling/warnings.ts";
import {
  createInstance,
  type RemoteEntry,
  type RemoteRegistryOptions,
  remoteRegistry,
  type WatchListener,
} from "../src/driver/index.ts";
import { EmptyProtection, SnapshotHub } from "@pipit/registry/internal";
import { fakeClock } from "../../registry/test/fake-clock.ts";

test("after a reconnection, unchanged instances keep their objects, and are compared only once", async (t) => {
  const { registry, send } = open(t);
  const [before] = await send(entries(100));
  const reread = entries(100);
  await send(reread);
  const stringify = t.mock.method(JSON, "stringify");
  const [after] = await send(reread.slice(0, 99).reverse());
  assert.equal(stringify.mock.callCount(), 0);
  assert.equal(after, before);
  assert.equal((await registry.list("quotes")).instances.length, 99);
});

test("a change does not sort the service anew", () => {
  let reads = 0;
  const viewOf = (index: number) => ({
    get id() {
      reads += 1;
      return String((index * 7_919) % 1_000);
    },
  });
  const views = Array.from({ length: 1_000 }, (_, index) => viewOf(index) as InstanceView);
  const hub = new SnapshotHub();
  hub.publish("quotes", views.slice(1));
  reads = 0;
  hub.publish("quotes", views.slice(0, -1));
  assert.ok(reads < 5 * views.length, `${reads} reads`);
});

test("a failure does not visit the earlier failures", () => {
  let reads = 0;
  const nowMs = { valueOf: () => ((reads += 1), 0) } as number;
  const ids = Array.from({ length: 1_000 }, (_, index) => String(index));
  const protection = new EmptyProtection<string>();
  for (const id of ids) protection.put(id, id, false, 0);
  for (const id of ids) protection.fail(id, nowMs);
  assert.equal([...protection.stale()].length, ids.length);
  assert.ok(reads < 5 * ids.length, `${reads} reads`);
});

test("a report finds a live or stale instance without listing the service", async (t) => {
  const clock = fakeClock();
  const { registry, send, unreachable } = open(t, { clock });
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  await send(entries(10));
  await send(entries(1));
  await clock.advance(30_000);
  const live = t.mock.method(EmptyProtection.prototype, "live");
  for (const id of ["pod-0", "pod-9", "unknown"]) registry.report?.(id, "refused");
  assert.deepEqual(unreachable, ["quotes", "quotes"]);
  assert.equal(live.mock.callCount(), 0);
});

test("instances beyond the default limit cause one warning, and those beyond a chosen limit none", async (t) => {
  const all = entries(10_001);
  const warnings = await warningsOf(async () => {
    const { send } = open(t);
    await send(all);
    await send(all);
    await open(t, { maxInstances: 1 }).send(entries(2));
  });
  assert.deepEqual(warnings, ["Using only 10000 of the 10001 instances of quotes in a mock: raise maxInstances"]);
});

function entries(count: number): RemoteEntry[] {
  return Array.from({ length: count }, (_, index) => ({
    instance: createInstance({ id: `pod-${index}`, service: "quotes", host: "h", port: 1 }),
    draining: false,
    owner: "",
  }));
}

/** Opens a registry whose driver lists what `send` is given. */
function open(t: TestContext, options?: RemoteRegistryOptions) {
  let listener: WatchListener | undefined;
  const unreachable: string[] = [];
  const watch = (_service: string, given: WatchListener): Promise<void> => {
    listener = given;
    listener.onEntries([]);
    return new Promise(() => {});
  };
  const registry = remoteRegistry(
    { server: "a mock", ttlMs: 0, watch, onUnreachable: (service) => unreachable.push(service), close() {} },
    { clock: fakeClock(), ...options },
  );
  t.after(() => registry.close());
  const send = async (list: readonly RemoteEntry[]): Promise<readonly InstanceView[]> => {
    await registry.list("quotes");
    listener?.onEntries(list);
    return (await registry.list("quotes")).instances;
  };
  return { registry, send, unreachable };
}
