// oxlint-disable-next-line import/no-unassigned-import -- it must run before everything else
import "../../../registry/peers/machines/own-network.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, dnsRegistry } from "pipit";
import { http } from "pipit/http";
import { codeBlock } from "../../../../tooling/manual.ts";
import { shopExample } from "../../../../tooling/shop-pages.ts";
import { type Cluster, startCluster } from "./cluster.ts";
import { Caller } from "../../../registry/peers/machines/caller.ts";
import { DocumentedProgram, Shop } from "../../../registry/peers/machines/documented-program.ts";
import { assertAllAnswer } from "../servers/count-answers.ts";
import { startKubelet } from "./kubelet.ts";
import { kubernetesRegistry } from "../../src/kubernetes/index.ts";

const timeout = 240_000;
const page = "docs/kubernetes.md";
const program = new DocumentedProgram(page);
const { folder } = program;
const image = join(folder, "image");
let cluster: Cluster;
let kubelet: { stop(): void };

before(async () => {
  await buildImage();
  cluster = await startCluster();
  kubelet = await startKubelet({ api: cluster.api, image, command: ["node", "server.ts"] });
  // On a busy machine, the first pod comes this late.
  await sleep(4_000);
  await cluster.bash(`DATABASE_URL=unused\n${codeBlock(page, "secret database")}`, folder);
  for (const name of ["shop", "gateway"]) await cluster.kubectl("rollout", "status", `deployment/${name}`);
});

after(async () => {
  kubelet?.stop();
  await cluster?.close();
  program.close();
});

test("the documented gateway calls all ready pods, and no others", { timeout }, async () => {
  await using client = await clientOfGateway();
  const shop = client.service(Shop);
  const answers = new Set<string>();
  // Until each has answered: on a busy machine the connection to one can open after hundreds of calls to the others.
  while (answers.size < 3) answers.add(await shop.product("ACME"));
  for (let count = 0; count < 200; count += 1) answers.add(await shop.product("ACME"));
  assert.equal(answers.size, 3);
});

test("after a restart of all pods, each new pod gets calls", { timeout }, async (t) => {
  const registry = kubernetesRegistry({ names: { "example.Shop": "shop:rpc" } });
  const client = createClient({ target: { registry }, ...program.asGateway() });
  t.after(() => client.close().then(() => registry.close()));
  const call = (): Promise<string> => client.call(Shop.methods.product, "ACME");
  await call();
  await cluster.kubectl("scale", "deployment/shop", "--replicas=0");
  await settled(0);
  await assert.rejects(client.call(Shop.methods.product, "ACME", { timeoutMs: 500 }));
  await cluster.kubectl("scale", "deployment/shop", "--replicas=3");
  await settled(3);
  await assertAllAnswer(t, 3, call);
});

test("rolling updates fail no call with kubernetesRegistry, and at most 5 in 1,000 with dnsRegistry", {
  timeout,
}, async () => {
  const names = { "example.Shop": "shop:50051" };
  for (const replicas of [4, 2, 1]) {
    await cluster.kubectl("scale", "deployment/shop", `--replicas=${replicas}`);
    await cluster.kubectl("rollout", "status", "deployment/shop");
    const callers = [kubernetesRegistry({ names }), dnsRegistry({ names })].map((each) => new Caller(program, each));
    await sleep(1_000);
    await cluster.kubectl("set", "image", "deployment/shop", `app=example/shop:${replicas}`);
    await settled(replicas);
    await sleep(1_000);
    const [byKubernetes, byDns] = await Promise.all(callers.map((caller) => caller.stop()));
    console.log(`${replicas} replicas, found by Kubernetes: ${byKubernetes?.text}; by DNS: ${byDns?.text}`);
    assert.equal(byKubernetes?.failed, 0, byKubernetes?.firstError);
    assert.ok(byDns !== undefined && byDns.failed <= (byDns.calls * 5) / 1_000, byDns?.firstError);
  }
});

test("by gossip, the gateway finds the unchanged shop through the second Service", { timeout }, async () => {
  const original = shopExample();
  program.write({ "cluster.ts": original.get("cluster.ts") ?? "", "server.ts": original.get("server.ts") ?? "" });
  await buildImage();
  await cluster.bash(codeBlock(page, "generic gossip"), folder);
  await settled(1);
  await settled(2, "gateway");
  await using client = await clientOfGateway();
  assert.match(await client.service(Shop).product("ACME"), /^ACME shop-/);
});

async function buildImage(): Promise<void> {
  for (const name of ["server.ts", "gateway.ts"]) await program.bundle(name, join(image, name));
}

/** This cluster has no load balancer, so the client calls one of the gateway's pods. */
async function clientOfGateway(): Promise<ReturnType<typeof createClient>> {
  const host = await cluster.kubectl("get", "pods", "-l", "app=gateway", "-o", "jsonpath={.items[0].status.podIP}");
  const tls = { ca: program.secret("ca.pem"), serverName: "localhost" };
  return createClient({ target: `${host}:8443`, transport: http({ tls }) });
}

/** Waits until the new pods are ready, and the old ones gone. */
async function settled(replicas: number, app = "shop"): Promise<void> {
  await cluster.kubectl("rollout", "status", `deployment/${app}`);
  const names = (): Promise<string> => cluster.kubectl("get", "pods", "-l", `app=${app}`, "--output=name");
  while ((await names()).split("\n").filter(Boolean).length !== replicas) await sleep(500);
}
