// Serves its name, and registers. Arguments: name, the kind of registry, a namespace in it, and the options that lead
// to its server, as JSON. A line with a number makes it wait until as many instances are listed, and answers with
// their entries and with the names that it gets by calls. "calls N" waits until calls reach N servers, and "false" and
// "true" call `setServing`. "entries" answers with the entries, once there is one.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { createClient, createServer, service, shutdownOnSignals, string, tcp, unary } from "pipit";
import { roundRobin } from "pipit/balancer";
import { dubbo } from "pipit/dubbo";
import { entriesOf, openRegistry } from "./open-registry.ts";

const Names = service("earlier.Names", { name: unary(string, string, { idempotency: "safe" }) });

const [name = "", kind = "", namespace = "", json = ""] = process.argv.slice(2);
const open = () => openRegistry(name, kind, namespace, json);

// A registry lists its own instances from memory, so another one reads what is stored.
const [own, registry] = [open(), open()];
const transport = () => (kind.startsWith("dubbo") ? dubbo() : tcp());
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
  if (line === "entries") {
    console.log(JSON.stringify(await entriesOf(registry, 1)));
    continue;
  }
  if (!/^\d+$/.test(line)) {
    const [command, count] = line.split(" ");
    const done = command === "calls" ? namesOf(Number(count)) : server.setServing(command === "true");
    console.log(JSON.stringify((await done) ?? line));
    continue;
  }
  const instances = await entriesOf(registry, Number(line));
  await using client = createClient({ target: { registry }, transport: transport(), balancer: roundRobin });
  const names = new Set<string>();
  for (let i = 0; i < 1000 && names.size < Number(line); i++) names.add(await client.call(Names.methods.name, ""));
  console.log(JSON.stringify({ names: [...names].sort(), instances }));
}
