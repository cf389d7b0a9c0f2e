import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { type TestContext, test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { remoteRegistry } from "../remote/remote-registry.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { etcdDriver } from "./etcd-driver.ts";

test("a silent watch is renewed after five minutes, which is no outage", async (t) => {
  const { etcd, clock, seen } = await watchEtcd(t);
  etcd.put("d");
  etcd.delete("a");
  await clock.advance(300_000 - 1);
  assert.equal(await seen(), "a,b,c");
  await clock.advance(1);
  assert.equal(await seen(), "b,c,d");
});

test("a report of an unreachable instance renews a silent watch, which finds a deletion", async (t) => {
  const { etcd, clock, seen, report } = await watchEtcd(t);
  etcd.delete("a");
  report("a");
  await clock.advance(5_000);
  assert.equal(await seen(), "b,c");
});

test("renewals read no entries while the watch has missed nothing", async (t) => {
  const { etcd, clock, send, report } = await watchEtcd(t);
  await send({ events: [{ kv: etcd.put("d") }] });
  etcd.revision += 10; // writes to other keys
  for (let ms = 0; ms < 20_000; ms += 500) {
    report("a");
    await clock.advance(500);
  }
  await clock.advance(600_000);
  assert.deepEqual([etcd.lists, etcd.watchesFrom], [1, [4, 15, 15, 15, 15, 15, 15]]);
});

test("a watch that reports its progress is kept", async (t) => {
  const { etcd, clock, send, report } = await watchEtcd(t);
  for (let round = 0; round < 5; round++) {
    await clock.advance(240_000);
    report("a");
    await send({});
  }
  assert.equal(etcd.watchesFrom.length, 1);
});

test("a renewal that finds an earlier revision is an outage, so servers get time to register again", async (t) => {
  const { etcd, clock, seen } = await watchEtcd(t);
  etcd.delete("a");
  etcd.revision = 2;
  await clock.advance(301_000);
  assert.equal(await seen(), "a,b,c");
  await clock.advance(20_000);
  assert.equal(await seen(), "b,c");
});

/** Watches three instances in an etcd whose watches are silent until `send` is called. Expects no event. */
async function watchEtcd(t: TestContext) {
  const clock = fakeClock();
  const stored = new Map<string, { key: string; value: string; mod_revision: string }>();
  const etcd = {
    revision: 0,
    lists: 0,
    watchesFrom: [] as number[],
    put(id: string): object {
      const value = btoa(JSON.stringify({ id, host: "h", port: 1 }));
      const kv = { key: btoa(`quotes/${id}`), value, mod_revision: String(++etcd.revision) };
      stored.set(id, kv);
      return kv;
    },
    delete(id: string): void {
      stored.delete(id);
      etcd.revision++;
    },
  };
  for (const id of "abc") etcd.put(id);
  const watches = new EventEmitter();
  const client = {
    async call(_path: string, { keys_only = false, min_mod_revision = "0" }) {
      if (!keys_only) etcd.lists++;
      const kvs = [...stored.values()].filter((kv) => Number(kv.mod_revision) >= Number(min_mod_revision));
      return { header: { revision: String(etcd.revision) }, kvs, count: String(stored.size) };
    },
    async *stream(_path: string, body: { create_request: { start_revision: string } }, signal: AbortSignal) {
      etcd.watchesFrom.push(Number(body.create_request.start_revision));
      try {
        for await (const [result] of on(watches, "result", { signal })) yield result;
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    },
    close() {},
  } as unknown as EtcdClient;
  const events: unknown[] = [];
  const driver = etcdDriver({ client, server: "etcd", prefix: "", ttlMs: 10_000, clock });
  const registry = remoteRegistry(driver, { clock, onEvent: (event) => void events.push(event) });
  t.after(async () => {
    await registry.close();
    assert.deepEqual(events, []);
  });
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  await clock.advance(0);
  return {
    etcd,
    clock,
    report: (id: string) => registry.report?.(id, "refused"),
    seen: async () => (await registry.list("quotes")).instances.map(({ id }) => id).join(),
    send(result: object): Promise<void> {
      watches.emit("result", result);
      return clock.advance(0);
    },
  };
}
