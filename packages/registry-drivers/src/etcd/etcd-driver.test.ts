import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Registry } from "@pipit/core";
import { fakeClock, settled } from "../../../registry/test/fake-clock.ts";
import { listServices, remoteRegistry } from "../remote/remote-registry.ts";
import { type EtcdClient, EtcdError, etcdCodes } from "./etcd-client.ts";
import { etcdDriver } from "./etcd-driver.ts";

const ids = Array.from({ length: 1_200 }, (_, index) => `pod-${1_000 + index}`);

test("a large service is read in pages of one revision, and watched from the next", async (t) => {
  const { registry, requests } = open(t);
  assert.deepEqual(await listedIds(registry), ids);
  await settled();
  assert.deepEqual(requests, ["500 keys of latest", "500 keys of 1", "200 keys of 1", "watch from 2"]);
});

test("after a compaction between two pages, a service is read in one request", async (t) => {
  const { registry, requests } = open(t, { compacts: true });
  assert.deepEqual(await listedIds(registry), ids);
  await settled();
  assert.deepEqual(requests, ["500 keys of latest", "1200 keys of latest", "watch from 3"]);
});

test("the names of services are read in pages", async (t) => {
  const { registry, requests } = open(t);
  assert.deepEqual(await listServices(registry), ["quotes"]);
  assert.equal(requests.length, 3);
});

function kvOf(id: string) {
  return { key: btoa(`quotes/${id}`), value: btoa(JSON.stringify({ id, host: "h", port: 1 })) };
}

async function listedIds(registry: Registry): Promise<string[]> {
  return (await registry.list("quotes")).instances.map(({ id }) => id);
}

/** Connects to an etcd whose revision grows with each read. */
function open(t: TestContext, { compacts = false } = {}): { registry: Registry; requests: string[] } {
  const requests: string[] = [];
  const client = {
    async call(_path: string, { key, limit, revision }: { key: string; limit?: number; revision?: string }) {
      if (compacts && revision !== undefined) throw new EtcdError("range", etcdCodes.outOfRange, "compacted");
      const first = atob(key);
      const found = ids.filter((id) => `quotes/${id}` >= first);
      const kvs = found.slice(0, limit).map(kvOf);
      requests.push(`${kvs.length} keys of ${revision ?? "latest"}`);
      return { header: { revision: String(requests.length) }, kvs, more: kvs.length < found.length };
    },
    stream(_path: string, { create_request }: { create_request: { start_revision: string } }) {
      requests.push(`watch from ${create_request.start_revision}`);
      return [];
    },
    close() {},
  } as unknown as EtcdClient;
  const clock = fakeClock();
  const driver = etcdDriver({ client, server: "etcd", prefix: "", ttlMs: 10_000, clock });
  const registry = remoteRegistry(driver, { clock, onEvent() {} });
  t.after(() => registry.close());
  return { registry, requests };
}
