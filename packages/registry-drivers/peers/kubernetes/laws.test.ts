import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempSync, rmSync } from "node:fs";
import type { ClientRequest, IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { freePort } from "../../../../tooling/free-port.ts";
import { eventually } from "../../../../tooling/until.ts";
import { type KubernetesRegistryOptions, kubernetesRegistry } from "../../src/kubernetes/index.ts";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { firstOf, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { removalSuite, stoppedClock } from "../../../registry/test/removal-suite.ts";
import { untilListed } from "../../test/remote/reader-suite.ts";
import { type EtcdServer, startEtcd } from "../servers/etcd-server.ts";
import { openProxy } from "../servers/proxy.ts";
import type { ServerProcess } from "../servers/server-process.ts";
import { adminToken, authorityOf, createApiServer, KubernetesApi } from "./api-server.ts";

const timeout = 120_000;
const polling = { timeoutMs: timeout, intervalMs: 50 };
const slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
const folder = mkdtempSync(join(tmpdir(), "pipit-kubernetes-"));

let etcd: EtcdServer;
let port: number;
let server: ServerProcess;
let api: KubernetesApi;
let count = 0;

before(async () => {
  etcd = await startEtcd();
  port = await freePort();
  server = createApiServer({ port, etcdPort: etcd.port, folder });
  await server.start();
  api = new KubernetesApi(port, folder);
});

after(async () => {
  api.close();
  await server.close();
  await etcd.process.close();
  rmSync(folder, { recursive: true });
});

/** A Service of its own for each test, whose slices the test writes as the control plane would. */
class Service {
  readonly name = `quotes-${++count}`;
  readonly #slice = `${this.name}-x`;
  #pods: readonly string[] = [];
  #isCreated = false;

  /** Makes these pods ready. Others terminate, and are gone a moment later. */
  async serve(pods: readonly string[]): Promise<void> {
    const leaving = this.#pods.filter((pod) => !pods.includes(pod));
    if (leaving.length > 0) await this.write([...pods.map(ready), ...leaving.map(terminating)]);
    await this.write(pods.map(ready));
    this.#pods = pods;
  }

  async write(endpoints: readonly object[]): Promise<void> {
    const body = {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: this.#slice, labels: { "kubernetes.io/service-name": this.name } },
      addressType: "IPv4",
      ports: [{ name: "rpc", port: 50_051 }],
      endpoints,
    };
    if (this.#isCreated) await api.request("PUT", `${slices}/${this.#slice}`, body);
    else await api.request("POST", slices, body);
    this.#isCreated = true;
  }

  /** Adds another slice to the Service. */
  async addSlice(addressType: string, rpcPort: number, endpoints: readonly object[]): Promise<void> {
    const metadata = { generateName: this.name, labels: { "kubernetes.io/service-name": this.name } };
    await api.request("POST", slices, { metadata, addressType, ports: [{ name: "rpc", port: rpcPort }], endpoints });
  }

  /** The server has lost the slice. */
  forget(): void {
    this.#isCreated = false;
  }

  connect(to: number = port, options: KubernetesRegistryOptions = {}): Registry {
    return kubernetesRegistry({
      names: (service) => (service === suiteService ? this.name : "nobody"),
      server: `https://127.0.0.1:${to}`,
      namespace: "default",
      token: adminToken,
      tls: { ca: () => authorityOf(folder) },
      onEvent: () => {},
      ...options,
    });
  }
}

function ready(pod: string): object {
  return { addresses: [addressOf(pod)], targetRef: { kind: "Pod", name: pod }, conditions: { ready: true } };
}

function terminating(pod: string): object {
  const conditions = { ready: false, serving: true, terminating: true };
  return { addresses: [addressOf(pod)], targetRef: { kind: "Pod", name: pod }, conditions };
}

function unready(pod: string): object {
  return { ...ready(pod), conditions: { ready: false, serving: false, terminating: false } };
}

function addressOf(pod: string): string {
  return `10.2.0.${pod.charCodeAt(0)}`;
}

registrySuite("kubernetesRegistry", {
  readOnly: true,
  open: async () => {
    const service = new Service();
    await service.serve(["a", "b"]);
    const registry = service.connect();
    return {
      registry,
      async serve(pods) {
        await service.serve(pods);
        // A change is there when a watcher has seen it.
        const expected = [...pods].sort().join();
        while ((await show(registry)) !== expected) await sleep(10);
      },
    };
  },
});

removalSuite(
  "a failing readiness probe",
  (t) => {
    const service = new Service();
    const reader = service.connect(port, { clock: stoppedClock });
    t.after(() => reader.close());
    const pods = new Map<number, { readonly name: string; isOut: boolean }>();
    let writing = Promise.resolve();
    const write = (): Promise<void> =>
      (writing = writing.then(() =>
        service.write(Array.from(pods.values(), ({ name, isOut }) => (isOut ? unready : ready)(name))),
      ));
    return {
      reader,
      start(number) {
        pods.set(number, { name: `${number}-${++count}`, isOut: false });
        return write();
      },
      setOut(number, isOut) {
        pods.set(number, { name: pods.get(number)?.name ?? "", isOut });
        return write();
      },
    };
  },
  { portOf: ({ id }) => Number.parseInt(id, 10) },
);

test("pods that a Service no longer selects are dropped at once, also across a broken watch", {
  timeout,
}, async (t) => {
  const service = new Service();
  const proxy = await openProxy(port);
  await service.write(["a", "b", "c"].map(ready));
  const registry = service.connect(proxy.port, { clock: stoppedClock });
  t.after(() => registry.close().then(() => proxy.close()));
  await registry.watch(suiteService)[Symbol.asyncIterator]().next();
  await service.write(["d", "e", "f"].map(ready));
  await untilListed(registry, "d up, e up, f up");
  proxy.setCut(true);
  await service.write(["d", "e"].map(ready));
  proxy.reset();
  proxy.setCut(false);
  await untilListed(registry, "d up, e up");
});

test("the token goes to a host that is not local only with TLS", { timeout }, async (t) => {
  const service = new Service();
  await service.serve(["a"]);
  // This address leads to the same server, but does not count as local.
  const address = `0.0.0.0:${port}`;
  assert.throws(() => service.connect(port, { server: `http://${address}`, tls: undefined }), /token is not sent over/);
  const tls = { ca: authorityOf(folder), serverName: "kubernetes.default" };
  const registry = service.connect(port, { server: `https://${address}`, tls });
  t.after(() => registry.close());
  assert.equal(await show(registry), "a");
});

test("protected readers keep the last known pods while the API server is away, cut off or forgetful", {
  timeout,
}, async () => {
  const service = new Service();
  const proxy = await openProxy(port);
  await service.serve(["a", "b"]);
  const registry = service.connect(proxy.port, { emptyProtection: { share: 0.5 } });
  const seen: string[] = [];
  const watching = (async () => {
    for await (const { instances } of registry.watch(suiteService)) seen.push(instances.map(({ id }) => id).join());
  })();
  await eventually(() => assert.equal(seen.at(-1), "a,b"), polling);

  await server.stop();
  await sleep(1_000);
  await server.start();
  await service.serve(["a", "b", "c"]);
  await eventually(() => assert.equal(seen.at(-1), "a,b,c"), polling);

  proxy.setCut(true);
  await service.serve(["a", "b", "c", "d"]);
  await sleep(1_000);
  proxy.setCut(false);
  await eventually(() => assert.equal(seen.at(-1), "a,b,c,d"), polling);

  await service.write([]); // for a moment, as while controllers restart
  await sleep(500);
  await service.write(["a", "b", "c", "d", "e"].map(ready));
  await eventually(() => assert.equal(seen.at(-1), "a,b,c,d,e"), polling);
  assert.deepEqual(seen, ["a,b", "a,b,c", "a,b,c,d", "a,b,c,d,e"]);

  await registry.close();
  await watching;
  await proxy.close();
});

test("protected readers go on where the API server has lost its data, or has a backup of it", { timeout }, async () => {
  const service = new Service();
  const registry = service.connect(port, { emptyProtection: { share: 0.5 } });
  const seen: string[] = [];
  for (let i = 0; i < 100; i += 1) await service.write([]); // so that its versions start far below the one that the reader knows
  await service.serve(["a", "b"]);
  const watching = (async () => {
    for await (const { instances } of registry.watch(suiteService)) seen.push(instances.map(({ id }) => id).join());
  })();
  while (seen.at(-1) !== "a,b") await sleep(50);

  await server.stop();
  await etcd.process.stop();
  etcd.process.wipe();
  await etcd.process.start();
  await server.start();
  await sleep(1_000);
  service.forget();
  await service.write(["a", "b", "c"].map(ready));
  while (seen.at(-1) !== "a,b,c") await sleep(50);
  await service.write(["a", "b", "c", "d"].map(ready));
  while (seen.at(-1) !== "a,b,c,d") await sleep(50);
  // In the meantime a and b are still there, as stale ones.
  assert.deepEqual([...new Set(seen)], ["a,b", "a,b,c", "a,b,c,d"]);

  await registry.close();
  await watching;
});

test("a service account without the rights gets an error that says which it needs", { timeout }, async () => {
  const accounts = "/api/v1/namespaces/default/serviceaccounts";
  await api.request("POST", accounts, { metadata: { name: "poor" } });
  const { status } = await api.request<{ status: { token: string } }>("POST", `${accounts}/poor/token`, { spec: {} });
  const registry = kubernetesRegistry({
    names: () => "quotes",
    server: `https://127.0.0.1:${port}`,
    namespace: "default",
    token: () => status.token,
    tls: { ca: authorityOf(folder) },
    onEvent: () => {},
  });
  await assert.rejects(registry.list(suiteService), (error: Error) => {
    assert.match(error.message, /forbidden.*needs a Role to get, list and watch endpointslices/);
    assert.ok(!error.message.includes(status.token));
    return true;
  });
  await registry.close();
});

test("unready pods leave at once, and terminating pods take calls only if none is ready", { timeout }, async (t) => {
  const service = new Service();
  await service.write(["a", "b", "c"].map(ready));
  const registry = service.connect(port, { clock: fakeClock() }); // so that nothing leaves by a timer
  t.after(() => registry.close());
  const snapshots = registry.watch(suiteService)[Symbol.asyncIterator]();
  await snapshots.next();
  for (const [endpoints, expected] of [
    [[unready("a"), unready("b"), ready("c")], "c up"],
    [[ready("a"), unready("b"), terminating("c")], "a up, c draining"],
    [[unready("a"), unready("b"), terminating("c")], "c up"],
    [[unready("a"), unready("b")], ""],
  ] as const) {
    await service.write(endpoints);
    const next = await snapshots.next();
    assert.ok(next.done !== true);
    assert.equal(next.value.instances.map(({ id, state }) => `${id} ${state}`).join(", "), expected);
  }
});

test("the health check of a watch is exempt from the API server's queues", { timeout }, async (t) => {
  const responses = recordResponses(t);
  const clock = fakeClock();
  const registry = new Service().connect(port, { clock });
  t.after(() => registry.close());
  await registry.watch(suiteService)[Symbol.asyncIterator]().next();
  while (responses.length < 2) await sleep(10, undefined, { signal: t.signal });
  await clock.advance(10_000);
  while (responses.length < 3) await sleep(10, undefined, { signal: t.signal });
  const exempt = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/exempt";
  const { metadata } = await api.request<{ metadata: { uid: string } }>("GET", exempt);
  assert.equal(responses[2]?.response.headers["x-kubernetes-pf-prioritylevel-uid"], metadata.uid);
});

test("a dual-stack pod is one instance, and two ports of a host are two", { timeout }, async (t) => {
  const service = new Service();
  await service.write([ready("a")]);
  await service.addSlice("IPv6", 50_051, [{ ...ready("a"), addresses: ["fd00::a"] }]);
  for (const rpcPort of [1, 2]) await service.addSlice("IPv4", rpcPort, [{ addresses: ["10.3.0.1"] }]);
  for (const [ipFamily, pod] of [
    [undefined, addressOf("a")],
    ["IPv6", "fd00::a"],
  ] as const) {
    const registry = service.connect(port, { ipFamily });
    t.after(() => registry.close());
    const { instances } = await registry.list(suiteService);
    assert.deepEqual(
      instances.map((one) => `${one.host} ${one.port}`),
      ["10.3.0.1 1", "10.3.0.1 2", `${pod} 50051`],
    );
  }
});

test("a dual-stack pod keeps its family while the slices of the two families disagree", { timeout }, async (t) => {
  const service = new Service();
  await service.write([ready("a"), terminating("b"), unready("c")]);
  const inIpv6 = ["a", "b", "c"].map((pod) => ({ ...ready(pod), addresses: [`fd00::${pod}`] }));
  await service.addSlice("IPv6", 50_051, inIpv6);
  const registry = service.connect();
  t.after(() => registry.close());
  const { instances } = await registry.list(suiteService);
  assert.deepEqual(
    instances.map(({ host, state }) => `${host} ${state}`),
    [`${addressOf("a")} up`, `${addressOf("b")} draining`],
  );
});

test("a client that the API server throttles waits for Retry-After", { timeout }, async (t) => {
  const accounts = "/api/v1/namespaces/default/serviceaccounts";
  const flowControl = "/apis/flowcontrol.apiserver.k8s.io/v1";
  const metadata = { name: "throttled" };
  await api.request("POST", accounts, { metadata });
  const { status } = await api.request<{ status: { token: string } }>("POST", `${accounts}/throttled/token`, {
    spec: {},
  });
  const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: "Reject" } };
  await api.request("POST", `${flowControl}/prioritylevelconfigurations`, {
    metadata,
    spec: { type: "Limited", limited },
  });
  const rule = {
    subjects: [{ kind: "ServiceAccount", serviceAccount: { namespace: "default", ...metadata } }],
    resourceRules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"], clusterScope: true }],
  };
  const spec = { priorityLevelConfiguration: metadata, matchingPrecedence: 2, rules: [rule] };
  await api.request("POST", `${flowControl}/flowschemas`, { metadata, spec });
  // The rule applies after a moment. Until then the account is rejected for its missing Role.
  for (let attempt = 1; ; attempt += 1) {
    // A priority level without seats still runs one request at a time. This one never finishes its body.
    const headers = { authorization: `Bearer ${status.token}`, "content-type": "application/json" };
    const review = `https://127.0.0.1:${port}/apis/authorization.k8s.io/v1/selfsubjectaccessreviews`;
    const blocker = request(review, { method: "POST", headers, ca: authorityOf(folder) }).on("error", () => {});
    t.after(() => blocker.destroy());
    blocker.write("{");
    await sleep(100);
    const clock = fakeClock();
    const registry = new Service().connect(port, { token: status.token, clock });
    t.after(() => registry.close());
    const message = await registry.list(suiteService).then(String, String);
    const seconds = /HTTP status 429, retry after (\d+) s/.exec(message)?.[1];
    if (seconds !== undefined) return assert.ok((clock.due()[0] ?? 0) > Number(seconds) * 1000, String(clock.due()));
    assert.ok(attempt < 100, message);
  }
});

test("a report of an unreachable pod resumes the watch, without another list", { timeout }, async (t) => {
  const service = new Service();
  await service.serve(["a"]);
  const responses = recordResponses(t);
  const ofService = () => responses.filter(({ path }) => path.includes(`%3D${service.name}`));
  const clock = fakeClock();
  const registry = service.connect(port, { clock });
  t.after(() => registry.close());
  const snapshots = registry.watch(suiteService)[Symbol.asyncIterator]();
  await snapshots.next();
  while (ofService().length < 2) await sleep(10, undefined, { signal: t.signal });
  registry.report?.("a", "timeout");
  await clock.advance(5_000);
  await service.serve(["a", "b"]);
  await snapshots.next();
  assert.equal(await show(registry), "a,b");
  assert.deepEqual(
    ofService().map(({ path }) => (path.includes("watch=1") ? "watch" : "list")),
    ["list", "watch", "watch"],
  );
});

test("serviceLabel merges Services, and the label pipit-tag tags their pods", { timeout }, async (t) => {
  const service = new Service();
  for (const [pod, own] of Object.entries({ a: {}, c: { "pipit-tag": "canary" } })) {
    const labels = { "kubernetes.io/service-name": `${service.name}-${pod}`, app: service.name, ...own };
    const metadata = { generateName: service.name, labels };
    await api.request("POST", slices, { metadata, addressType: "IPv4", ports: [{ port: 1 }], endpoints: [ready(pod)] });
  }
  const registry = service.connect(port, { serviceLabel: "app" });
  t.after(() => registry.close());
  const { instances } = await registry.list(suiteService);
  assert.deepEqual(
    instances.map(({ id, tag }) => `${id} ${tag}`),
    ["a undefined", "c canary"],
  );
  assert.throws(() => service.connect(port, { serviceLabel: "a,b" }), /Option serviceLabel/);
});

async function show(registry: Registry): Promise<string> {
  return (await firstOf(registry)).instances.map(({ id }) => id).join();
}

/** Collects the HTTP responses that this process receives during a test, each with the path of its request. */
function recordResponses(t: TestContext): { readonly path: string; readonly response: IncomingMessage }[] {
  const responses: { path: string; response: IncomingMessage }[] = [];
  const record = (message: unknown): void => {
    const exchange = message as { request: ClientRequest; response: IncomingMessage };
    responses.push({ path: exchange.request.path, response: exchange.response });
  };
  subscribe("http.client.response.finish", record);
  t.after(() => unsubscribe("http.client.response.finish", record));
  return responses;
}
