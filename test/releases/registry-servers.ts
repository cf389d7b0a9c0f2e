import { type NacosInstance, openNacos, openZooKeeper } from "@pipit/registry-drivers/internal";
import { managementToken, startConsul } from "../../packages/registry-drivers/peers/servers/consul-server.ts";
import { startEtcd } from "../../packages/registry-drivers/peers/servers/etcd-server.ts";
import { startZooKeeper } from "../../packages/registry-drivers/peers/servers/zookeeper-server.ts";
import { FakeNacos } from "../../packages/registry-drivers/test/remote/fake-nacos.ts";

/** A registry's server. It reads and writes its own records, and knows nothing about Pipit's entries in them. */
export interface RegistryServer<Stored = unknown> {
  /** The options that lead a registry to it. */
  readonly options: object;
  /** Returns all that is stored in a namespace of `programs/open-registry.ts`, as JSON. */
  dump(namespace: string): Promise<Stored>;
  /** Stores a dump again. It does not expire. */
  restore(namespace: string, stored: Stored): Promise<void>;
}

export type RegistryKind = "etcd" | "zookeeper" | "dubbo" | "consul" | "nacos" | "dubbo-nacos";

export interface RegistryServers extends Readonly<Record<RegistryKind, RegistryServer>>, AsyncDisposable {
  readonly nacosConsole: Pick<FakeNacos, "editInConsole">;
}

export async function startRegistryServers(): Promise<RegistryServers> {
  await using stack = new AsyncDisposableStack();
  const fake = stack.adopt(new ListingNacos(), (server) => server.close());
  const [etcd, zookeeper] = [await etcdServer(stack), await zooKeeperServer(stack)];
  const [consul, nacos] = [await consulServer(stack), await nacosServer(stack, fake)];
  const started = stack.move();
  return {
    etcd,
    zookeeper,
    dubbo: zookeeper,
    consul,
    nacos,
    "dubbo-nacos": nacos,
    nacosConsole: fake,
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

async function etcdServer(stack: AsyncDisposableStack): Promise<RegistryServer<Record<string, string>>> {
  const etcd = stack.adopt(await startEtcd(), ({ process }) => process.close());
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const decode = (base64 = ""): string => Buffer.from(base64, "base64").toString();
  return {
    options: { endpoints: [`http://127.0.0.1:${etcd.port}`] },
    async dump(namespace) {
      // "0" is the character after "/".
      const range = { key: encode(`${namespace}/`), range_end: encode(`${namespace}0`) };
      const { kvs } = await etcd.call<{ kvs: { key: string; value?: string }[] }>("/v3/kv/range", range);
      return Object.fromEntries(kvs.map(({ key, value }) => [decode(key), decode(value)]));
    },
    async restore(_, stored) {
      for (const [key, value] of Object.entries(stored)) {
        await etcd.call("/v3/kv/put", { key: encode(key), value: encode(value) });
      }
    },
  };
}

type Znode = readonly [path: string, data: string, isEphemeral: boolean];

async function zooKeeperServer(stack: AsyncDisposableStack): Promise<RegistryServer<readonly Znode[]>> {
  const { port } = stack.adopt(await startZooKeeper(), ({ process }) => process.close());
  const options = { servers: [`127.0.0.1:${port}`] };
  const client = stack.adopt(openZooKeeper(options, "/unused").client, (opened) => opened.close());
  const treeOf = async (path: string): Promise<Znode[]> => {
    const node = await client.read(path);
    if (node === undefined) return [];
    const children = await Promise.all((await client.children(path)).sort().map((name) => treeOf(`${path}/${name}`)));
    return [[path, node.data, node.owner !== 0n], ...children.flat()];
  };
  return {
    options,
    dump: (namespace) => treeOf(`/${namespace}`),
    async restore(_, znodes) {
      for (const [path, data, isEphemeral] of znodes) await client.create(path, data, { isEphemeral });
    },
  };
}

interface ConsulHealth {
  readonly Service: Readonly<Record<string, unknown>>;
  readonly Checks: readonly Readonly<Record<"CheckID" | "Name" | "Status" | "ServiceID", string>>[];
}

async function consulServer(stack: AsyncDisposableStack): Promise<RegistryServer<readonly object[]>> {
  const consul = stack.adopt(await startConsul(), ({ process }) => process.close());
  return {
    options: { agent: `http://127.0.0.1:${consul.port}`, token: managementToken },
    async dump(namespace) {
      const names = Object.keys(await consul.call<object>("GET", "/v1/catalog/services"));
      const own = names.filter((name) => name.startsWith(`${namespace}-`));
      const found = await Promise.all(
        own.map((name) => consul.call<ConsulHealth[]>("GET", `/v1/health/service/${name}`)),
      );
      return found.flat().map(({ Service: { ID, Service, Address, Port, Tags, Meta, Weights }, Checks }) => {
        const checks = Checks.filter(({ ServiceID }) => ServiceID === ID);
        const definitions = checks.map(({ CheckID, Name, Status }) => ({ CheckID, Name, Status, TTL: "24h" }));
        return { ID, Name: Service, Address, Port, Tags, Meta, Weights, Checks: definitions };
      });
    },
    async restore(_, services) {
      for (const service of services) await consul.call("PUT", "/v1/agent/service/register", service);
    },
  };
}

type NacosDocument = Parameters<FakeNacos["write"]>;

/** Nacos's client protocol cannot list documents. */
class ListingNacos extends FakeNacos {
  readonly written: NacosDocument[] = [];

  override write(...document: NacosDocument): void {
    this.written.push(document);
    super.write(...document);
  }
}

interface NacosContents {
  readonly services: Readonly<Record<string, readonly NacosInstance[]>>;
  readonly documents: readonly NacosDocument[];
}

async function nacosServer(stack: AsyncDisposableStack, fake: ListingNacos): Promise<RegistryServer<NacosContents>> {
  const options = await fake.listen();
  const clients = stack.use(new DisposableStack());
  const namingIn = (namespace: string) =>
    clients.adopt(openNacos({ ...options, namespace }), ({ client }) => client.close()).naming;
  return {
    options,
    async dump(namespace) {
      const naming = namingIn(namespace);
      const services: Record<string, readonly NacosInstance[]> = {};
      for (const name of await naming.services()) services[name] = await naming.list(name);
      return { services, documents: fake.written.filter(([, , , tenant]) => tenant === namespace) };
    },
    async restore(namespace, { services, documents }) {
      for (const document of documents) fake.write(...document);
      const publisher = await namingIn(namespace).openPublisher();
      for (const [name, instances] of Object.entries(services)) await publisher.publish(name, instances);
    },
  };
}
