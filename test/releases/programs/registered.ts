// Serves its name, and registers. Arguments: name, the kind of registry, a namespace in it, and the options that lead
// to its server, as JSON. A line with a number makes it wait until as many instances are listed, and answers with
// their entries and with the names that it gets by calls. "calls N" waits until calls reach N servers, and "false" and
// "true" call `setServing`, which came with 1.1.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { createClient, createServer, type Registry, service, shutdownOnSignals, string, tcp, unary } from "pipit";
import { roundRobin } from "pipit/balancer";
import { dubbo } from "pipit/dubbo";
import { etcdRegistry } from "pipit/registry/etcd";
import { zookeeperRegistry } from "pipit/registry/zookeeper";

const Names = service("earlier.Names", { name: unary(string, string, { idempotency: "safe" }) });

const [name = "", kind = "", namespace = "", json = ""] = process.argv.slice(2);
const options = JSON.parse(json) as { servers: string[]; endpoints: string[]; agent: string };

async function openRegistry(): Promise<Registry> {
  if (kind === "etcd") return etcdRegistry({ ...options, prefix: `${namespace}/` });
  if (kind === "zookeeper") return zookeeperRegistry({ ...options, root: `/${namespace}` });
  if (kind === "dubbo") return dubboRegistry({ ...options, root: `/${namespace}`, application: name });
  // Releases before 1.1 lack these entry points.
  if (kind === "consul") {
    const { consulRegistry } = await import("pipit/registry/consul");
    return consulRegistry({ ...options, names: (contract) => `${namespace}-${contract}` });
  }
  if (kind === "nacos") return (await import("pipit/registry/nacos")).nacosRegistry({ ...options, namespace });
  return (await import("pipit/dubbo/nacos")).dubboNacosRegistry({ ...options, namespace, application: name });
}

// A registry lists its own instances from memory, so another one reads what is stored.
const [own, registry] = [await openRegistry(), await openRegistry()];
const transport = () => (kind.startsWith("dubbo") ? dubbo() : tcp());
// Earlier releases have no option `tag`.
const tagged = name === "canary" && { tag: name, weight: 3 };
const server = createServer({ id: name, registry: own, ...tagged }).handle(Names, { name: () => name });
const address = await server.listen({ transport: transport() });
shutdownOnSignals(server, {
  async onClosed() {
    await Promise.all([own.close(), registry.close()]);
    process.exit();
  },
});
console.log(JSON.stringify(address.port));

const caller = createClient({ target: { registry }, transport: transport(), balancer: roundRobin });
async function namesOf(count: number): Promise<string[]> {
  for (let tries = 0; ; tries++) {
    const names = new Set(await Promise.all(Array.from({ length: 24 }, () => caller.call(Names.methods.name, ""))));
    if (names.size === count || tries === 600) return [...names].sort();
    await setTimeout(100);
  }
}

for await (const line of createInterface(process.stdin)) {
  if (!/^\d+$/.test(line)) {
    const [command, count] = line.split(" ");
    const done = command === "calls" ? namesOf(Number(count)) : server.setServing(command === "true");
    console.log(JSON.stringify((await done) ?? line));
    continue;
  }
  const list = async () => (await registry.list(Names.name)).instances;
  for (let tries = 0; tries < 600 && (await list()).length !== Number(line); tries++) await setTimeout(100);
  await using client = createClient({ target: { registry }, transport: transport(), balancer: roundRobin });
  const names = new Set<string>();
  for (let i = 0; i < 1000 && names.size < Number(line); i++) names.add(await client.call(Names.methods.name, ""));
  const instances = (await list()).toSorted((a, b) => a.port - b.port);
  console.log(JSON.stringify({ names: [...names].sort(), instances }));
}
