// Calls a failing and a healthy server, with a secret in the request, the metadata and the error.
import { createClient, createServer, memoryRegistry, RpcError, service, string, unary } from "pipit";
import { roundRobin } from "pipit/balancer";
import { scriptedClient } from "../../../packages/client/test/support/scripted-client.ts";
import { scriptedRegistry } from "../../../packages/client/test/support/scripted-registry.ts";

const Echo = service("example.Echo", {
  safe: unary(string, string, { idempotency: "safe" }),
  plain: unary(string, string),
});
const down = (text: string): never => {
  throw new RpcError("unavailable", `Cannot store ${text}`);
};

const registry = memoryRegistry();
const failing = createServer({ registry }).handle(Echo, { safe: down, plain: down });
const healthy = createServer({ registry }).handle(Echo, { safe: (text) => text, plain: down });
const [{ port }] = await Promise.all([failing.listen(), healthy.listen()]);
const client = createClient({ target: { registry }, balancer: roundRobin, breaker: { failures: 2, openMs: 600_000 } });
const options = { metadata: { authorization: "Bearer secret" }, timeoutMs: 60_000 };
for (let count = 0; count < 4; count++) await client.service(Echo).safe("secret", options);
const ejections = client.stats().services?.[0]?.endpoints.flatMap(({ ejection }) => ejection?.reason ?? []);
await client.call(Echo.methods.plain, "secret", options).catch(() => undefined);
await client.close();

const single = createClient({ target: `127.0.0.1:${port}`, retry: { maxAttempts: 1 } });
await single.call(Echo.methods.safe, "secret", options).catch(() => undefined);
await single.close();

const hostile = createClient({
  target: "127.0.0.1:1",
  transport: {
    name: "hostile",
    listen: () => Promise.reject(new Error("Not a server")),
    connect() {
      throw new Error(`\x1b[2J\nPIPIT forged\u202e${"x".repeat(5000)}`);
    },
  },
});
await hostile.call(Echo.methods.plain, "", { waitForReady: false }).catch(() => undefined);
await Promise.all([hostile.close(), failing.close(), healthy.close(), registry.close()]);
await simulateEvents();
console.log(JSON.stringify({ port, ejections }));

/** Causes the events that are hard to time with real servers. */
async function simulateEvents(): Promise<void> {
  const listed = scriptedRegistry({ id: "a" }, { id: "b", state: "suspect", weight: 2 }, { id: "c", tag: "blue" });
  const { clock, transport, client, failAttempts } = scriptedClient({ target: listed, hedge: { initialDelayMs: 10 } });
  clock.at(5, () => transport.last.refuse(new RpcError("unavailable", "Draining")));
  clock.at(15, () => listed.list());
  await clock.runUntil(client.call(Echo.methods.safe, "").catch(() => undefined));
  listed.list({ id: "d" });
  await clock.advance(1);
  for (const code of ["resource_exhausted", "not_found"] as const) {
    clock.after(1, () => failAttempts({ error: new RpcError(code, "No"), handled: "yes" }));
    await clock.runUntil(client.call(Echo.methods.plain, "").catch(() => undefined));
  }
  const watch = (): never => {
    throw new Error("Offline");
  };
  scriptedClient({ target: { registry: { ...listed.registry, watch } } }).client.service(Echo);
}
