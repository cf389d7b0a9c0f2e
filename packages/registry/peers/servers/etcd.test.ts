import { after, before } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { etcdRegistry } from "../../src/etcd/index.ts";
import { openWritable, registrySuite } from "../../test/registry-suite.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { type EtcdServer, startEtcd } from "./etcd-server.ts";
import { openProxy } from "./proxy.ts";

let etcd: EtcdServer;
let count = 0;

before(async () => {
  etcd = await startEtcd();
});
after(() => etcd.process.close());

/** A registry in a part of the server that no other test uses. */
function connect(port: number, prefix: string): Registry {
  return etcdRegistry({ endpoints: [`http://127.0.0.1:${port}`], prefix, ttlMs: 2_000, onEvent: () => {} });
}

registrySuite("etcdRegistry", { open: () => openWritable(connect(etcd.port, `suite-${++count}/`)) });

outageSuite("etcdRegistry", async () => {
  const proxy = await openProxy(etcd.port);
  const prefix = `outage-${++count}/`;
  return {
    expiryMs: 3_500,
    connect: () => connect(proxy.port, prefix),
    stop: () => etcd.process.stop(),
    start: () => etcd.process.start(),
    wipe: async () => etcd.process.wipe(),
    async expireSessions() {
      const { leases = [] } = await etcd.call<{ leases?: { ID: string }[] }>("/v3/lease/leases", {});
      for (const { ID } of leases) await etcd.call("/v3/lease/revoke", { ID });
    },
    async deleteEntries() {
      const [key, range_end] = [prefix, `${prefix.slice(0, -1)}0`].map((text) => Buffer.from(text).toString("base64"));
      const { deleted = "0" } = await etcd.call<{ deleted?: string }>("/v3/kv/deleterange", { key, range_end });
      return Number(deleted);
    },
    setCut: async (isCut) => proxy.setCut(isCut),
    pass: (ms) => sleep(ms),
    close: () => proxy.close(),
  };
});
