// The outage suite is in ../extended.
import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { InstanceView, Registry } from "@pipit/core";
import { type ConsulRegistryOptions, consulRegistry } from "../../src/consul/index.ts";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { openWritable, registration, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { leaseScene, removalSuite, stoppedClock } from "../../../registry/test/removal-suite.ts";
import { assertExits } from "../../test/remote/exits.ts";
import { assertSharedName, readerSuite, untilListed } from "../../test/remote/reader-suite.ts";
import { refusalSuite } from "../../test/remote/refusal-suite.ts";
import { clientTls } from "./certificates.ts";
import { type ConsulServer, startConsul } from "./consul-server.ts";

const timeout = 120_000;
let consul: ConsulServer;
let token: string;
let count = 0;

before(async () => {
  consul = await startConsul();
  token = (await consul.createToken()).SecretID;
});
after(() => consul.process.close());

/** A registry that stores services under names with a prefix. */
function connect(prefix: string, options: ConsulRegistryOptions = {}): Registry {
  const agent = `http://127.0.0.1:${consul.port}`;
  return consulRegistry({ agent, token, names: (service) => prefix + service, onEvent: () => {}, ...options });
}

/** A registry for one test, in which the suite's service is called `name`. */
function open(t: TestContext, name: string, options: ConsulRegistryOptions = {}): Registry {
  const registry = connect("", { names: { [suiteService]: name }, ...options });
  t.after(() => registry.close());
  return registry;
}

/** Waits until other frameworks, which ask for passing instances, get this many, and returns them. */
async function untilPassing(name: string, wanted: number): Promise<readonly Record<string, unknown>[]> {
  for (let tries = 0; ; tries++) {
    const found = await consul.call<{ Service: Record<string, unknown> }[]>(
      "GET",
      `/v1/health/service/${name}?passing`,
    );
    if (found.length === wanted) return found.map(({ Service }) => Service);
    assert.ok(tries < 600, `${found.length} instances pass, expected ${wanted}`);
    await sleep(50);
  }
}

registrySuite("consulRegistry", { open: () => openWritable(connect(`suite${++count}-`)) });

readerSuite("Consul", () => {
  const prefix = `reader${++count}-`;
  return () => connect(prefix);
});

refusalSuite("Consul", () => connect("refusal-"), { "a.b": "c" });

removalSuite("setServing through Consul", (t) => {
  const prefix = `removal${++count}-`;
  return leaseScene(t, (options) => connect(prefix, options));
});

removalSuite("Consul's maintenance mode", (t) => {
  const prefix = `removal${++count}-`;
  return {
    ...leaseScene(t, (options) => connect(prefix, options)),
    async setOut(port, isOut) {
      const all = await consul.call<Record<string, { Service: string; Port: number }>>("GET", "/v1/agent/services");
      const [id] = Object.entries(all).find(([, one]) => one.Service.startsWith(prefix) && one.Port === port) ?? [];
      await consul.call("PUT", `/v1/agent/service/maintenance/${id}?enable=${isOut}`);
    },
  };
});

removalSuite("removing a required Consul tag", (t) => {
  const Name = `removal${++count}`;
  const setOut = (Port: number, isOut: boolean): Promise<void> =>
    consul.call("PUT", "/v1/agent/service/register", {
      ID: `${Name}-${Port}`,
      Name,
      Port,
      Tags: isOut ? [] : ["active"],
    });
  const reader = open(t, Name, { requiredTags: ["active"], clock: stoppedClock });
  return { reader, setOut, start: (port) => setOut(port, false) };
});

test("16 workers that watch 15 services each fit into the agent's connection limit", { timeout }, async (t) => {
  const services = Array.from({ length: 15 }, (_, index) => `s${index}`);
  const workers = Array.from({ length: 16 }, () => connect("crowd-", { ttlMs: 60_000 }));
  t.after(() => Promise.all(workers.map((worker) => worker.close())));
  for (const worker of workers) {
    await Promise.all(services.map((service) => worker.watch(service)[Symbol.asyncIterator]().next()));
  }
  for (const [index, service] of services.entries()) await workers[index]?.register({ ...registration("a"), service });
  for (const worker of workers) for (const service of services) await untilListed(worker, "a up", undefined, service);
});

test("after a token is renewed and the old one revoked, the catalog still learns of a failure", {
  timeout,
}, async (t) => {
  const old = await consul.createToken();
  let current = old.SecretID;
  const clock = fakeClock();
  await open(t, "renewed", { token: () => current, ttlMs: 60_000, clock }).register(registration("a"));
  const [{ ID } = {}] = await untilPassing("renewed", 1);
  current = token;
  await clock.advance(20_000);
  await consul.call("DELETE", `/v1/acl/token/${old.AccessorID}`);
  // The new registration may still be under way, and passes the check.
  for (let tries = 0; (await consul.call<[]>("GET", "/v1/health/service/renewed?passing")).length > 0; tries++) {
    assert.ok(tries < 300, "the catalog still lists the instance as passing");
    await consul.call("PUT", `/v1/agent/check/fail/pipit-alive:${String(ID)}`);
    await sleep(100);
  }
});

test("other frameworks see tags, weight and metadata, but no instance that wants no calls", { timeout }, async (t) => {
  const registry = open(t, "seen", { tags: ["public"] });
  const lease = await registry.register({ ...registration("a"), weight: 3, tag: "canary", metadata: { role: "x" } });
  const [{ Tags, Weights, Meta } = {}] = await untilPassing("seen", 1);
  assert.deepEqual([Tags, Weights], [["public", "canary"], { Passing: 3, Warning: 1 }]);
  assert.equal((Meta as Record<string, string>)["role"], "x");
  await lease.setServing(false);
  await untilPassing("seen", 0);
  await lease.setServing(true);
  await untilPassing("seen", 1);
  await lease.update({ weight: 0 });
  await untilPassing("seen", 0);
  await registry.close();
  assert.deepEqual(await consul.call("GET", "/v1/agent/services?filter=Service==seen"), {});
});

test("instances of other frameworks are found by their checks, weights and tags", { timeout }, async (t) => {
  const register = (ID: string, Status: string, fields: object = {}): Promise<unknown> => {
    const Check = { TTL: "1h", Status };
    const service = { ID, Name: "orders", Port: 80, Tags: ["grpc"], Weights: { Passing: 5, Warning: 2 }, Check };
    return consul.call("PUT", "/v1/agent/service/register", { ...service, ...fields });
  };
  await register("passing", "passing", { Address: "[::1]", Meta: { rack: "r1" } });
  await register("warning", "warning");
  await register("critical", "critical");
  await register("untagged", "passing", { Tags: [] });
  await register("malformed", "passing", { Meta: { "pipit-tag": "a b" } });
  const ignored: string[] = [];
  const registry = open(t, "orders", {
    requiredTags: ["grpc"],
    onEvent: (event) => event.type === "entryIgnored" && ignored.push(event.name),
  });
  const show = ({ id, host, weight }: InstanceView): string => `${id} ${host} ${weight}`;
  const [first] = await untilListed(registry, "node/passing ::1 5, node/warning 127.0.0.1 2", show);
  assert.deepEqual(first?.metadata, { rack: "r1" });
  await consul.call("PUT", "/v1/agent/check/pass/service:critical");
  await consul.call("PUT", "/v1/agent/check/fail/service:warning");
  await untilListed(registry, "node/critical 127.0.0.1 5, node/passing ::1 5", show);
  assert.deepEqual(ignored, ["node/malformed"]);
});

test("services with one name in Consul are serving independently", { timeout }, (t) =>
  assertSharedName(open(t, "", { names: () => "shared" }), open(t, "", { names: () => "shared" })),
);

test("a sole instance is removed at once if its probe fails, but not if its heartbeat does", { timeout }, async (t) => {
  for (const [Type, expected] of Object.entries({ http: "http/b up", ttl: "ttl/a up, ttl/b up" })) {
    const register = (ID: string, Status: string): Promise<unknown> => {
      const Service = { ID, Service: Type, Port: 80 };
      const Check = { CheckID: ID, Name: ID, ServiceID: ID, Type, Status };
      return consul.call("PUT", "/v1/catalog/register", { Node: Type, Address: "127.0.0.1", Service, Check });
    };
    const registry = open(t, Type, { clock: stoppedClock });
    await register("a", "passing");
    await untilListed(registry, `${Type}/a up`);
    await register("a", "critical");
    await register("b", "passing");
    await untilListed(registry, expected);
  }
});

test("maintenance mode of a service or node drains it, and only the operator ends it", { timeout }, async (t) => {
  const lease = await open(t, "kept").register(registration("a"));
  const reader = open(t, "kept");
  const [{ ID } = {}] = await untilPassing("kept", 1);
  for (const path of [`/v1/agent/service/maintenance/${String(ID)}`, "/v1/agent/maintenance"]) {
    await consul.call("PUT", `${path}?enable=true`);
    await untilListed(reader, "a draining");
    await lease.setServing(false);
    await lease.setServing(true);
    await lease.update({ version: path });
    await untilListed(reader, `${path} draining`, ({ version, state }) => `${version} ${state}`);
    await consul.call("PUT", `${path}?enable=false`);
    await untilListed(reader, "a up");
  }
});

test("a process obeys the maintenance mode and the tags of its own instance", { timeout }, async (t) => {
  const registry = open(t, "own");
  await registry.register(registration("a"));
  const [{ ID } = {}] = await untilPassing("own", 1);
  for (const isEnabled of [true, false]) {
    await consul.call("PUT", `/v1/agent/service/maintenance/${String(ID)}?enable=${isEnabled}`);
    await untilListed(registry, isEnabled ? "a draining" : "a up");
  }
  const standby = open(t, "own", { requiredTags: ["active"] });
  await standby.register(registration("b"));
  await untilListed(standby, "");
});

test("an instance stays healthy by heartbeats, returns if deregistered, and fails without them", {
  timeout,
}, async (t) => {
  let isFrozen = false;
  const clock = {
    now: () => performance.now(),
    soon: queueMicrotask,
    after(ms: number, run: () => void) {
      const timer = setTimeout(() => isFrozen || run(), ms).unref();
      return () => clearTimeout(timer);
    },
  };
  await open(t, "beating", { ttlMs: 1_000, clock }).register(registration("a"));
  const [{ ID } = {}] = await untilPassing("beating", 1);
  await consul.call("PUT", `/v1/agent/service/deregister/${String(ID)}`);
  const isRegistered = async (): Promise<boolean> =>
    String(ID) in (await consul.call<object>("GET", "/v1/agent/services"));
  while (!(await isRegistered())) await sleep(50);
  await untilPassing("beating", 1);
  isFrozen = true;
  await untilPassing("beating", 0);
  const [check] = await consul.call<{ Type: string }[]>("GET", "/v1/health/checks/beating");
  assert.equal(check?.Type, "ttl", "by which clients recognize a heartbeat");
});

test("a wrong token or metadata key fails at once, and the error has no secret", { timeout }, async (t) => {
  const wrong = open(t, "denied", { token: "wrong-secret" });
  for (const attempt of [() => wrong.register(registration("a")), () => wrong.list(suiteService)]) {
    await assert.rejects(
      attempt,
      (error) => /403: .*ACL not found/.test(inspect(error)) && !inspect(error).includes("wrong-secret"),
    );
  }
  const registering = open(t, "denied").register({ ...registration("a"), metadata: { "a.b": "c" } });
  await assert.rejects(registering, /400: Invalid Service Meta/);
  const tooLong = open(t, "denied").register({ ...registration("a"), metadata: { note: "x".repeat(600) } });
  await assert.rejects(tooLong, /'note'.*Value is too long/);
});

test("certificates of both sides are checked", { timeout }, async (t) => {
  const agent = `https://localhost:${consul.securePort}`;
  await open(t, "secure", { agent, tls: clientTls }).register(registration("a"));
  await untilListed(open(t, "secure", { agent, tls: clientTls }), "a up");
  for (const tls of [{ ca: clientTls.ca }, { ...clientTls, ca: undefined }]) {
    await assert.rejects(open(t, "secure", { agent, tls }).list(suiteService), /certificate|ECONNRESET|EPIPE|hang up/);
  }
  assert.throws(() => connect("", { tls: clientTls }), /Option tls needs an https: URL/);
});

test("a blocking query does not keep the process alive", { timeout }, () =>
  assertExits("@pipit/registry-drivers/consul", "consulRegistry", { agent: `http://127.0.0.1:${consul.port}`, token }),
);
