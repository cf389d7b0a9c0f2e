import { after, before } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { consulRegistry } from "../../src/consul/index.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { type ConsulServer, managementToken, startConsul } from "../servers/consul-server.ts";
import { openProxy } from "../servers/proxy.ts";

let consul: ConsulServer;
let token = managementToken;
let count = 0;

before(async () => {
  consul = await startConsul();
});
after(() => consul.process.close());

/** Removes the services with this prefix: at once from the catalog, which readers see, and then from the agent. */
async function deregister(prefix: string): Promise<number> {
  const all = await consul.call<Record<string, { ID: string; Service: string }>>("GET", "/v1/agent/services");
  const found = Object.values(all).filter(({ Service }) => Service.startsWith(prefix));
  const operations = found.map(({ ID, Service }) => ({
    Service: { Verb: "delete", Node: "node", Service: { ID, Service } },
  }));
  await consul.call("PUT", "/v1/txn", operations);
  for (const { ID } of found) await consul.call("PUT", `/v1/agent/service/deregister/${ID}`);
  return found.length;
}

outageSuite(
  "consulRegistry",
  async () => {
    const proxy = await openProxy(consul.port);
    const prefix = `outage${++count}-`;
    const options = { agent: `http://127.0.0.1:${proxy.port}`, token: () => token, ttlMs: 2_000, onEvent: () => {} };
    return {
      // Longer than a blocking query and its timeout.
      expiryMs: 8_000,
      connect: () => consulRegistry({ ...options, names: (service) => prefix + service }),
      stop: () => consul.process.stop(),
      async start() {
        // The agent starts without data, and rejects the management token until it has created it again.
        proxy.setCut(true);
        await consul.process.start();
        proxy.setCut(false);
      },
      wipe: async () => consul.process.wipe(),
      expireSessions: async () => void (await deregister(prefix)),
      deleteEntries: () => deregister(prefix),
      setCut: async (isCut) => proxy.setCut(isCut),
      pass: (ms) => sleep(ms),
      close: () => proxy.close(),
    };
  },
  {
    async "a pause of the agent"() {
      consul.process.setPaused(true);
      return async () => consul.process.setPaused(false);
    },
    async "a revoked token that is replaced later"() {
      const { AccessorID, SecretID } = await consul.createToken();
      await consul.call("DELETE", `/v1/acl/token/${AccessorID}`);
      token = SecretID;
      return async () => void (token = managementToken);
    },
  },
);
