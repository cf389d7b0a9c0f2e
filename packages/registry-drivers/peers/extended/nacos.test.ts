import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { type NacosRegistryOptions, nacosRegistry } from "../../src/nacos/index.ts";
import { openWritable, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { leaseScene, removalSuite } from "../../../registry/test/removal-suite.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { readerSuite, untilListed } from "../../test/remote/reader-suite.ts";
import { openProxy } from "../servers/proxy.ts";
import { type NacosServer, startNacos } from "./nacos-server.ts";

const timeout = 120_000;
let nacos: NacosServer;
let count = 0;

before(async () => {
  nacos = await startNacos();
});
after(() => nacos.process.close());

function connect(options: NacosRegistryOptions): Registry {
  return nacosRegistry({ servers: [`127.0.0.1:${nacos.port}`], onEvent: () => {}, ...options });
}

function open(t: TestContext, options: NacosRegistryOptions): Registry {
  const registry = connect(options);
  t.after(() => registry.close());
  return registry;
}

async function instancesIn(namespaceId: string): Promise<{ ip: string; port: number }[]> {
  return JSON.parse(await nacos.call("GET", "/ns/instance/list", { namespaceId, serviceName: suiteService })).hosts;
}

registrySuite("nacosRegistry", { open: () => openWritable(connect({ namespace: `suite${++count}` })) });

readerSuite("Nacos", () => {
  const nacosGroup = `reader${++count}`;
  return () => connect({ nacosGroup });
});

removalSuite("setServing through r-nacos", (t) => {
  const namespace = `removal${++count}`;
  return leaseScene(t, (options) => connect({ ...options, namespace }));
});

outageSuite(
  "nacosRegistry",
  async () => {
    const proxy = await openProxy(nacos.port + 1_000);
    const namespaceId = `outage${++count}`;
    return {
      expiryMs: 13_000,
      connect: () => connect({ namespace: namespaceId, grpcPortOffset: proxy.port - nacos.port }),
      stop: () => nacos.process.stop(),
      start: () => nacos.process.start(),
      wipe: async () => nacos.process.wipe(),
      expireSessions: async () => proxy.reset(),
      async deleteEntries() {
        const found = await instancesIn(namespaceId);
        for (const { ip, port } of found) {
          await nacos.call("DELETE", "/ns/instance", {
            namespaceId,
            serviceName: suiteService,
            ip,
            port: String(port),
          });
        }
        return found.length;
      },
      setCut: async (isCut) => proxy.setCut(isCut),
      pass: (ms) => sleep(ms),
      close: () => proxy.close(),
    };
  },
  {
    async "a pause of the server"() {
      nacos.process.setPaused(true);
      return async () => nacos.process.setPaused(false);
    },
  },
);

test("instances of other frameworks are found in their namespace and group, unless disabled", {
  timeout,
}, async (t) => {
  const register = (port: string, fields: Readonly<Record<string, string>> = {}): Promise<string> =>
    nacos.call("POST", "/ns/instance", {
      namespaceId: "shop",
      serviceName: "orders",
      ip: "127.0.0.1",
      port,
      ...fields,
    });
  await register("1", { weight: "2.5", metadata: '{"rack":"r1"}' });
  await register("2", { enabled: "false" });
  await register("3", { namespaceId: "public" });
  await register("4", { groupName: "other" });
  const registry = open(t, { namespace: "shop", names: { [suiteService]: "orders" } });
  const [found] = await untilListed(registry, "127.0.0.1:1 up");
  assert.deepEqual([found?.weight, found?.metadata], [2.5, { rack: "r1" }]);
});
