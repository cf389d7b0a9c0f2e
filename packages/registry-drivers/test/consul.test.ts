// Responses that the Consul of ../peers/servers/consul.test.ts is too old to give, or cannot be made to give.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { consulRegistry, type ConsulRegistryOptions } from "../src/consul/index.ts";
import { listServices } from "../src/remote/remote-registry.ts";
import type { Clock } from "@pipit/registry";
import { systemClock } from "@pipit/registry/internal";
import { untilListed } from "./remote/reader-suite.ts";

const timeout = 120_000;

async function connect(t: TestContext, respond: RequestListener, options?: ConsulRegistryOptions): Promise<Registry> {
  const agent = createServer(respond).listen(0, "127.0.0.1");
  await once(agent, "listening");
  const { port } = agent.address() as AddressInfo;
  const registry = consulRegistry({ agent: `http://127.0.0.1:${port}`, onEvent: () => {}, ...options });
  t.after(async () => {
    await registry.close();
    agent.close();
  });
  return registry;
}

test("a list that Consul's ACLs have emptied is an error, but a partial list is used", { timeout }, async (t) => {
  const visible = { Node: { Node: "n", Address: "127.0.0.1" }, Service: { ID: "a", Address: "", Port: 1 } };
  const registry = await connect(t, ({ url }, response) => {
    response.writeHead(200, { "x-consul-index": "1", "x-consul-results-filtered-by-acls": "true" });
    response.end(JSON.stringify(url?.includes("partial") === true ? [visible] : []));
  });
  await assert.rejects(registry.list("hidden"), /the token needs service:read and node:read/);
  assert.equal((await registry.list("partial")).instances.length, 1);
});

test("a warning lowers an instance's weight, unless all of Pipit's instances have one", { timeout }, async (t) => {
  const registry = await connect(t, ({ url = "" }, response) => {
    const all = [95, 5, 50].map((Passing, index) => ({
      Node: { Node: `n${index}`, Address: "127.0.0.1" },
      Service: {
        ID: `i${index}`,
        Address: "",
        Port: 1 + index,
        Weights: { Passing, Warning: 1 },
        Meta: url.includes("foreign")
          ? {}
          : { "pipit-owner": `o${index}`, ...(index === 2 && { "pipit-draining": "true" }) },
      },
      Checks: [{ CheckID: "disk", Status: url.includes(`except-${index}`) ? "passing" : "warning" }],
    }));
    response.writeHead(200, { "x-consul-index": "1" }).end(JSON.stringify(all));
  });
  const weightsOf = async (name: string) => (await registry.list(name)).instances.map(({ weight }) => weight);
  assert.deepEqual(await weightsOf("all"), [95, 5, 50]);
  assert.deepEqual(await weightsOf("except-1"), [1, 5, 1]);
  assert.deepEqual(await weightsOf("except-2"), [95, 5, 50], "no calls can move to a draining instance");
  assert.deepEqual(await weightsOf("foreign"), [1, 1, 1]);
});

test("a Consul index that goes backwards is reset, and the index 0 is not reused", { timeout }, async (t) => {
  const indexes = ["7", "3", "0", "9"];
  const asked: (string | undefined)[] = [];
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const registry = await connect(t, ({ url = "" }, response) => {
    asked.push(/index=(\d+)/.exec(url)?.[1]);
    const index = indexes.shift();
    if (index === undefined) finish();
    else response.writeHead(200, { "x-consul-index": index }).end("[]");
  });
  await registry.watch("orders")[Symbol.asyncIterator]().next();
  await finished;
  assert.deepEqual(asked, ["0", "7", "0", "1", "9"]);
});

test("without a leader, a new client finds instances, and a running one reads no stale list", {
  timeout,
}, async (t) => {
  const instance = { Node: { Node: "n", Address: "127.0.0.1" }, Service: { ID: "a", Address: "", Port: 1 } };
  const wasStale: boolean[] = [];
  const registry = await connect(t, ({ url = "" }, response) => {
    wasStale.push(url.includes("stale"));
    if (!url.includes("stale")) response.writeHead(500).end("No cluster leader");
    else response.end(JSON.stringify(url.includes("catalog") ? { orders: [] } : [instance]));
  });
  assert.deepEqual(await listServices(registry), ["orders"]);
  await registry.watch("orders")[Symbol.asyncIterator]().next();
  while (wasStale.length < 4) await sleep(10);
  assert.deepEqual(wasStale.slice(0, 4), [true, true, false, false]);
  assert.equal((await registry.list("orders")).instances.length, 1);
});

test("a registry reads and watches 100 services over 8 connections", { timeout }, async (t) => {
  const sockets = new Set<{ readonly destroyed: boolean }>();
  const watched = new Set<string>();
  const registry = await connect(t, ({ url = "", socket }, response) => {
    sockets.add(socket);
    if (/wait|cached/.test(url)) watched.add(url);
    if (!url.includes("wait")) response.end("[]");
  });
  await Promise.all(
    Array.from({ length: 100 }, (_, index) => registry.watch(`s${index}`)[Symbol.asyncIterator]().next()),
  );
  while (watched.size < 100) await sleep(10);
  assert.ok([...sockets].filter(({ destroyed }) => !destroyed).length <= 8);
});

test("a polled service keeps its instances if only the agent's cache is empty", { timeout }, async (t) => {
  const instance = { Node: { Node: "n", Address: "127.0.0.1" }, Service: { ID: "a", Address: "", Port: 1 } };
  let pollCount = 0;
  const respond: RequestListener = ({ url = "" }, response) => {
    if (url.includes("cached")) pollCount++;
    response.end(JSON.stringify(url.includes("cached") ? [] : [instance]));
  };
  const registry = await connect(t, respond, { maxBlockingQueries: 0, emptyProtection: { share: 1 } });
  await registry.watch("orders")[Symbol.asyncIterator]().next();
  const hasPolledTwice = (): boolean => pollCount >= 2;
  while (!hasPolledTwice()) await sleep(10);
  assert.equal((await registry.list("orders")).instances.length, 1);
});

for (const maxBlockingQueries of [0, 1]) {
  test(`an unchanged list is parsed once, with ${maxBlockingQueries} blocking queries`, { timeout }, async (t) => {
    const listOf = (ID: string): string =>
      JSON.stringify([{ Node: { Node: "n", Address: "127.0.0.1" }, Service: { ID, Address: "", Port: 1 } }]);
    const ids = ["a", "a", "a"];
    // Skips the pauses between reads, but not the timeouts.
    const clock: Clock = { ...systemClock, after: (ms, run) => systemClock.after(ms <= 1_000 ? 1 : timeout, run) };
    const options = { maxBlockingQueries, clock, emptyProtection: { share: 1 } };
    const registry = await connect(t, (_, response) => response.end(listOf(ids.pop() ?? "b")), options);
    const parse = t.mock.method(JSON, "parse");
    await untilListed(registry, "n/b up");
    assert.equal(parse.mock.calls.filter(({ arguments: [text] }) => text === listOf("a")).length, 1);
  });
}
