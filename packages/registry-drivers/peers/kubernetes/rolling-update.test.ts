import { ownAddress } from "../../../registry/peers/machines/own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { createClient, dnsRegistry, gossipRegistry } from "pipit";
import { type Cluster, startCluster } from "./cluster.ts";
import { Caller } from "../../../registry/peers/machines/caller.ts";
import { DocumentedProgram, Quotes } from "../../../registry/peers/machines/documented-program.ts";
import { assertAllAnswer } from "../servers/count-answers.ts";
import { startKubelet } from "./kubelet.ts";
import { kubernetesRegistry } from "../../src/kubernetes/index.ts";

const timeout = 240_000;
const program = new DocumentedProgram("docs/kubernetes.md");
const { folder } = program;
let cluster: Cluster;
let kubelet: { stop(): void };

before(async () => {
  await program.bundle("server.ts", "image.mjs");
  cluster = await startCluster();
  const command = [process.execPath, "image.mjs"];
  kubelet = await startKubelet({ api: cluster.api, command, cwd: folder });
  // On a busy machine, the first pod comes this late.
  await sleep(4_000);
  await cluster.kubectl("create", "secret", "generic", "quotes", "--from-literal=TOKEN=s3cret");
  await cluster.kubectl("apply", "-f", join(folder, "quotes.yaml"), "-f", join(folder, "clients.yaml"));
  await cluster.kubectl("rollout", "status", "deployment/quotes");
});

after(async () => {
  kubelet?.stop();
  await cluster?.close();
  program.close();
});

test("the documented client calls all ready pods, and no others", { timeout }, async () => {
  const { client, quotes } = (await import(pathToFileURL(join(folder, "client.ts")).href)) as {
    client: { close(): Promise<void> };
    quotes: { price(symbol: string): Promise<string> };
  };
  const answers = new Set<string>();
  // Until each has answered: on a busy machine the connection to one can open after hundreds of calls to the others.
  while (answers.size < 3) answers.add(await quotes.price("ACME"));
  for (let count = 0; count < 200; count += 1) answers.add(await quotes.price("ACME"));
  assert.equal(answers.size, 3);
  await client.close();
});

test("after a restart of all pods, each new pod gets calls", { timeout }, async (t) => {
  const registry = kubernetesRegistry({ names: { "example.Quotes": "quotes:rpc" } });
  const client = createClient({ target: { registry } });
  t.after(() => client.close().then(() => registry.close()));
  const call = (): Promise<string> => client.call(Quotes.methods.price, "ACME");
  await call();
  await cluster.kubectl("scale", "deployment/quotes", "--replicas=0");
  await settled(0);
  await assert.rejects(client.call(Quotes.methods.price, "ACME", { timeoutMs: 500 }));
  await cluster.kubectl("scale", "deployment/quotes", "--replicas=3");
  await settled(3);
  await assertAllAnswer(t, 3, call);
});

test("rolling updates fail no call with kubernetesRegistry, and at most 5 in 1,000 with dnsRegistry", {
  timeout,
}, async () => {
  const names = { "example.Quotes": "quotes:50051" };
  for (const replicas of [4, 2, 1]) {
    await cluster.kubectl("scale", "deployment/quotes", `--replicas=${replicas}`);
    await cluster.kubectl("rollout", "status", "deployment/quotes");
    const callers = [new Caller(kubernetesRegistry({ names })), new Caller(dnsRegistry({ names }))];
    await sleep(1_000);
    await cluster.kubectl("set", "image", "deployment/quotes", `quotes=example/quotes:${replicas}`);
    await settled(replicas);
    await sleep(1_000);
    const [byKubernetes, byDns] = await Promise.all(callers.map((caller) => caller.stop()));
    console.log(`${replicas} replicas, found by Kubernetes: ${byKubernetes?.text}; by DNS: ${byDns?.text}`);
    assert.equal(byKubernetes?.failed, 0, byKubernetes?.firstError);
    assert.ok(byDns !== undefined && byDns.failed <= (byDns.calls * 5) / 1_000, byDns?.firstError);
  }
});

test("by gossip, pods are found through the second Service", { timeout }, async () => {
  const key = randomBytes(32);
  await cluster.kubectl("create", "secret", "generic", "gossip", `--from-literal=key=${key.toString("base64")}`);
  await cluster.kubectl("apply", "-f", join(folder, "gossip.yaml"));
  await program.bundle("gossip-server.ts", "image.mjs");
  await cluster.kubectl("patch", "deployment", "quotes", "--patch-file", join(folder, "variables.yaml"));
  await cluster.kubectl("rollout", "status", "deployment/quotes");
  const registry = gossipRegistry({ member: false, seeds: ["quotes-gossip:7946"], host: ownAddress, keys: [key] });
  for await (const { instances } of registry.watch("example.Quotes")) if (instances.length === 1) break;
  await registry.close();
});

/** Waits until the new pods are ready, and the old ones gone. */
async function settled(replicas: number): Promise<void> {
  await cluster.kubectl("rollout", "status", "deployment/quotes");
  const names = (): Promise<string> => cluster.kubectl("get", "pods", "--output=name");
  while ((await names()).split("\n").filter(Boolean).length !== replicas) await sleep(500);
}
