// Registries that register, list and watch instances. Those that need a server get a fake on loopback.
import { once } from "node:events";
import { dnsRegistry, gossipRegistry, memoryRegistry } from "pipit";
import type { Registry, Snapshot } from "pipit/core";
import { dubboRegistry } from "pipit/dubbo/zookeeper";
import { consulRegistry } from "pipit/registry/consul";
import { createInstance, type RegistryDriver, remoteRegistry } from "pipit/registry/driver";
import { etcdRegistry } from "pipit/registry/etcd";
import { kubernetesRegistry } from "pipit/registry/kubernetes";
import { nacosRegistry } from "pipit/registry/nacos";
import { zookeeperRegistry } from "pipit/registry/zookeeper";
import { startFakeConsul } from "../../../../../packages/registry-drivers/test/remote/fake-consul.ts";
import { startFakeEtcd } from "../../../../../packages/registry-drivers/test/remote/fake-etcd.ts";
import { startFakeKubernetes } from "../../../../../packages/registry-drivers/test/remote/fake-kubernetes.ts";
import { FakeNacos } from "../../../../../packages/registry-drivers/test/remote/fake-nacos.ts";
import { startFakeZooKeeper } from "../../../../../packages/registry-drivers/test/remote/fake-zookeeper.ts";
import type { LoopbackServer } from "../../../../../packages/registry-drivers/test/remote/loopback-server.ts";
import type { Trial, Use } from "../trial.ts";
import { ca } from "./fixtures.ts";

const service = "shop";
const ids = [1, 2, 3, 4];
/** Nobody connects to these instances. */
const instance = (id: number) => ({ id: `i${id}`, service, host: "127.0.0.1", port: id, protocols: ["dubbo"] });
const statesOf = ({ instances }: Snapshot) => instances.map(({ state }) => state).join();

async function read(registry: Registry, trial: Trial, options?: object): Promise<void> {
  await trial.step("list", () => registry.list(service).then(statesOf));
  await trial.step("watch", async () =>
    statesOf((await registry.watch(service, options)[Symbol.asyncIterator]().next()).value),
  );
}

async function registerAndRead(registry: Registry, trial: Trial): Promise<void> {
  trial.own(registry);
  for (const id of ids) await registry.register(instance(id));
  await read(registry, trial);
  await trial.sleep(5000);
}

export const memory: Use = (options, trial) => registerAndRead(memoryRegistry(options), trial);

export const watch: Use = (options, trial) => read(trial.own(memoryRegistry()), trial, options);

export async function gossip(options: object, trial: Trial): Promise<void> {
  const seed = trial.own(gossipRegistry({ ...trial.system, ...options, id: "seed", member: true }));
  const { port } = await seed.open();
  const member = trial.own(gossipRegistry({ ...trial.system, seeds: [`127.0.0.1:${port}`], ...options }));
  await trial.step("register", async () => void (await member.register(instance(1))));
  await trial.sleep(3000);
  const sentBefore = trial.datagramCount;
  await trial.sleep(1500);
  trial.observe("probes", trial.datagramCount > sentBefore);
  await read(seed, trial);
  trial.observe(
    "members",
    seed.members().map(({ state }) => state),
  );
  await member.close();
  await trial.sleep(100);
  trial.observe("after close", statesOf(await seed.list(service)));
}

export async function dns(options: object, trial: Trial): Promise<void> {
  const resolver = {
    resolve4: () => trial.sleep(20).then(() => ids.map((id) => ({ address: `127.0.0.${id}`, ttl: 10 }))),
    resolve6: async () => [],
    resolveSrv: async () => [],
  };
  const names = { [service]: "shop.test.:1" };
  await read(trial.own(dnsRegistry({ names, resolver, clock: trial.clock, ...options })), trial);
}

/** A custom driver that loses one instance, and later all. */
export async function remote(options: object, trial: Trial): Promise<void> {
  const entries = ids.map((id) => ({ instance: createInstance(instance(id), 1), draining: false, owner: "other" }));
  let report = (_count: number): void => {};
  const driver: RegistryDriver = {
    server: "the mock",
    ttlMs: 1000,
    async watch(_, listener, signal) {
      report = (count) => listener.onEntries(entries.slice(0, count));
      report(entries.length);
      await once(signal, "abort");
    },
    close() {},
  };
  const registry = trial.own(remoteRegistry(driver, { ...trial.system, ...options }));
  await read(registry, trial);
  for (const [count, delayMs] of [
    [4, 30_000],
    [3, 30_000],
    [0, 300],
    [0, 5000],
    [0, 700_000],
  ] as const) {
    report(count);
    await trial.sleep(delayMs);
    trial.observe(`with ${count} left`, statesOf(await registry.list(service)));
  }
}

function addressOf(server: LoopbackServer, trial: Trial): string {
  trial.defer(server[Symbol.dispose]);
  // Node's HTTP and TLS do some I/O that the clock cannot see.
  trial.clock.idleTurns += 20;
  return `127.0.0.1:${server.port}`;
}

/** The fakes accept almost anything, so this looks for the text that a stray value leaves in requests. */
function withRequestCheck(use: Use): Use {
  return async (options, trial) => {
    await use(options, trial);
    const sent = trial.writes.map((chunk) => Buffer.from(chunk).toString("latin1")).join("");
    const etcdKey = atob(/"key":"(.*?)"/.exec(sent)?.[1] ?? "");
    trial.observe("stray text", [...new Set(`${sent} ${etcdKey}`.match(/null|undefined|NaN|Infinity|[=/ ]false/g))]);
  };
}

export const etcd: Use = withRequestCheck(async (options, trial) => {
  const endpoints = [`http://${addressOf(await startFakeEtcd(false), trial)}`];
  await registerAndRead(etcdRegistry({ ...trial.system, ...options, endpoints }), trial);
});

export async function etcdOverTls(options: object, trial: Trial): Promise<void> {
  const endpoints = [`https://${addressOf(await startFakeEtcd(true), trial)}`];
  await registerAndRead(etcdRegistry({ ...trial.system, tls: { ca, ...options }, endpoints }), trial);
}

export const consul: Use = withRequestCheck(async (options, trial) => {
  const agent = `http://${addressOf(await startFakeConsul(false), trial)}`;
  await registerAndRead(consulRegistry({ ...trial.system, ...options, agent }), trial);
});

export const kubernetes: Use = withRequestCheck(async (options, trial) => {
  const fake = await startFakeKubernetes(false);
  fake.setPods(["a", "b"]);
  const server = `http://${addressOf(fake, trial)}`;
  await read(trial.own(kubernetesRegistry({ ...trial.system, namespace: "test", ...options, server })), trial);
});

export const zookeeper: Use = withRequestCheck(async (options, trial) => {
  const servers = [addressOf(await startFakeZooKeeper(false), trial)];
  await registerAndRead(zookeeperRegistry({ ...trial.system, ...options, servers }), trial);
});

export const dubbo: Use = withRequestCheck(async (options, trial) => {
  const servers = [addressOf(await startFakeZooKeeper(false), trial)];
  await registerAndRead(dubboRegistry({ ...trial.system, ...options, servers }), trial);
});

export async function nacos(options: object, trial: Trial): Promise<void> {
  const { servers, grpcPortOffset, user, password } = await trial.own(new FakeNacos()).listen();
  trial.clock.idleTurns += 100; // the clock sees no I/O of Node's HTTP/2
  await registerAndRead(nacosRegistry({ ...trial.system, user, password, ...options, servers, grpcPortOffset }), trial);
}
