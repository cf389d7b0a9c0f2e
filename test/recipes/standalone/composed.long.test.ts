// Three packages without the RPC layer: the registry finds framed TCP servers, and the balancer chooses among them.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Balancer, roundRobin } from "@pipit/balancer";
import { gossipRegistry, type InstanceView, type Lease, type Registry } from "@pipit/registry";
import { codeBlock } from "../../../tooling/manual.ts";
import { exchange, type FramedServer, startFramedServer } from "./framed-server.ts";

/** The block of the registry's README, repeated here so that the compiler checks it. */
async function follow(registry: Registry, balancer: Balancer<InstanceView>): Promise<void> {
  for await (const { instances } of registry.watch("web")) {
    balancer.update(instances);
  }
}

async function join(t: TestContext, id: string, seed: string): Promise<FramedServer & { lease: Lease }> {
  const server = await startFramedServer(t);
  const registry = gossipRegistry({ seeds: [seed] });
  t.after(() => registry.close());
  return { ...server, lease: await registry.register({ id, service: "web", host: "127.0.0.1", port: server.port }) };
}

/** Sends a message, to another host after each failure. Returns the id of the host that answered, or "-". */
async function send(balancer: Balancer<InstanceView>, tried: readonly string[] = []): Promise<string> {
  const pick = balancer.pick({ exclude: ({ id }) => tried.includes(id) });
  if (pick === undefined) return "-";
  const { id, port } = pick.endpoint;
  const replies = await exchange(port, ["hello"]).catch(() => undefined);
  pick.done({ result: replies === undefined ? "failed" : "ok", elapsedMs: 1 });
  if (replies === undefined) return send(balancer, [...tried, id]);
  assert.deepEqual(replies, ["HELLO"]);
  return id;
}

test("the registry's README feeds a balancer as this file does", () => {
  const unformatted = (code: string): string => code.replaceAll(/\s|,(?=\s*\))/g, "");
  const source = unformatted(readFileSync(new URL(import.meta.url), "utf8"));
  assert.ok(source.includes(unformatted(codeBlock("packages/registry/README.md", "balancer.update"))));
});

test("messages are balanced among the servers that gossip finds, while they drain, join and crash", async (t) => {
  const registry = gossipRegistry({});
  const seed = `127.0.0.1:${(await registry.open()).port}`;
  const balancer = roundRobin<InstanceView>();
  const following = follow(registry, balancer);
  t.after(() => Promise.all([registry.close(), following]));

  /** Waits until six messages at once are answered by exactly these hosts. */
  async function answeredBy(expected: string): Promise<void> {
    let answered = "";
    for (let attempt = 0; attempt < 600 && answered !== expected; attempt++) {
      await sleep(50);
      const ids = await Promise.all(Array.from({ length: 6 }, () => send(balancer)));
      answered = ids.toSorted().join("");
    }
    assert.equal(answered, expected);
  }

  const [a, b] = await Promise.all([join(t, "a", seed), join(t, "b", seed), join(t, "c", seed)]);
  await answeredBy("aabbcc");
  await a.lease.drain();
  await answeredBy("bbbccc");
  b.crash();
  await answeredBy("cccccc");
  await b.lease.release();
  await join(t, "d", seed);
  await answeredBy("cccddd");
});
