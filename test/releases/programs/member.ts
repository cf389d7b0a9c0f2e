// Joins the gossip cluster, and serves its name. Arguments: name, gossip addresses of others. A line with a number makes it wait until as many
// members serve, and answers with their names as it gets them by calls. The lines "false" and "true" call `setServing`.
// A name that starts with "keyed" encrypts the gossip.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { createClient, createServer, gossipRegistry, service, shutdownOnSignals, string, unary } from "pipit";
import { roundRobin } from "pipit/balancer";

const Names = service("earlier.Names", { name: unary(string, string, { idempotency: "safe" }) });

const [name = "", ...seeds] = process.argv.slice(2);
const keys = name.startsWith("keyed") ? [new Uint8Array(32).fill(1)] : undefined;
const registry = gossipRegistry({ id: name, seeds, keys });
const { host, port } = await registry.open();
const server = createServer({ id: name, registry, ...(name === "canary" && { tag: name }) });
server.handle(Names, { name: () => name });
await server.listen();
const client = createClient({ target: { registry }, balancer: roundRobin });
shutdownOnSignals(server, {
  async onClosed() {
    await client.close();
    await registry.close();
    process.stdin.destroy(); // else it keeps the process alive
  },
});
console.log(JSON.stringify(`${host}:${port}`));
for await (const line of createInterface(process.stdin)) {
  if (line === "true" || line === "false") {
    console.log(JSON.stringify(await server.setServing(line === "true").then(() => line)));
    continue;
  }
  let names = new Set<string>();
  for (let tries = 0; tries < 600 && names.size !== Number(line); tries++) {
    names = new Set(await Promise.all(Array.from({ length: 24 }, () => client.call(Names.methods.name, ""))));
    if (names.size !== Number(line)) await setTimeout(100);
  }
  console.log(JSON.stringify([...names].sort()));
}
