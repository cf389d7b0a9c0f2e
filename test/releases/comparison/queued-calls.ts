import { type CallOptions, Metadata, oneway, serverStream, service, string, struct, unary } from "pipit";
import { createTransport } from "pipit/testing";
import { itemsOf, type Program } from "./program.ts";
import { simulatedOver, type Simulation } from "./simulation.ts";

const Shop = service("compared.Queued", {
  tenant: unary(string, string),
  key: unary(string, string, { idempotency: "once" }),
  watch: serverStream(string, string),
  log: oneway(struct({ text: string })),
});

/** Starts a server that replies with what it has received, and a client that sends one call at a time. */
async function startShop(simulation: Simulation, defaults?: CallOptions) {
  const logged: string[] = [];
  await simulation.serve("shop", Shop, {
    tenant: (_, { metadata }) => String(metadata.get("tenant")),
    key: (_, { idempotencyKey }) => String(idempotencyKey),
    watch: (_, { metadata }) => [String(metadata.get("tenant"))],
    log: ({ text }) => void logged.push(text),
  });
  const client = simulation.connect(["shop"], { concurrency: { max: 1, maxQueued: 10, maxWaitMs: 9000 }, defaults });
  return { client, shop: client.service(Shop), logged };
}

const reusedObjects = simulatedOver(createTransport, async (simulation) => {
  const { shop, logged } = await startShop(simulation);
  const names = ["a", "b", "c"];
  const [metadata, options, request] = [new Metadata(), {}, { text: "" }];
  const tenants = await Promise.all(names.map((name) => shop.tenant("", { metadata: metadata.set("tenant", name) })));
  const keys = await Promise.all(names.map((name) => shop.key("", Object.assign(options, { idempotencyKey: name }))));
  await Promise.all(names.map((text) => shop.log(Object.assign(request, { text }))));
  await simulation.sleep(1000);
  return { metadata: tenants, "idempotency keys": keys, "one-way requests": logged };
});

const renewedMetadata = simulatedOver(createTransport, async (simulation) => {
  const metadata = { tenant: "old" };
  const { client, shop } = await startShop(simulation, { metadata });
  const other = { tenant: "old" };
  const withDefaults = client.service(Shop, { metadata: other });
  const calls = [shop.tenant(""), shop.tenant(""), withDefaults.tenant("")];
  const stream = shop.watch("", { metadata: other });
  metadata.tenant = other.tenant = "new";
  const [, ofClient, ofService] = await Promise.all(calls);
  return {
    "in the client's defaults": ofClient,
    "in a service's defaults": ofService,
    "of a stream before its first read": await itemsOf(stream),
  };
});

/** Programs about objects that the caller edits while its calls wait. */
export const queuedCallPrograms: Readonly<Record<string, Program>> = {
  "a loop that reuses its objects for queued calls": { native: reusedObjects },
  "metadata that is renewed while calls wait": { native: renewedMetadata },
};
