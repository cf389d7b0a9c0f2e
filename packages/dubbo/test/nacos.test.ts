// Against a fake server. ../peers/extended/nacos.test.ts has r-nacos and Java.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type DubboNacosRegistryOptions, dubboNacosRegistry } from "@pipit/dubbo/nacos";
import type { InstanceView, Registration, Registry } from "@pipit/registry";
import { nacosRegistry } from "@pipit/registry-drivers/nacos";
import { suiteService } from "../../registry/test/registry-suite.ts";
import { FakeNacos } from "../../registry-drivers/test/remote/fake-nacos.ts";
import { untilListed } from "../../registry-drivers/test/remote/reader-suite.ts";
import { leaseScene, removalSuite, stoppedClock, untilCalled } from "../../registry/test/removal-suite.ts";

const timeout = 120_000;
const [users, orders] = ["org.acme.Users", "org.acme.Shop$Orders"];
const show = ({ id, protocols, tag }: InstanceView): string => `${id} ${protocols?.toSorted().join("+")} ${tag}`;

function provider(id: string, service: string, port: number, tag?: string): Registration {
  return { id, service, host: "127.0.0.1", port, protocols: ["tri", "dubbo"], tag };
}

async function start(t: TestContext) {
  const nacos = new FakeNacos();
  const address = { ...(await nacos.listen()), onEvent: () => {} };
  t.after(() => nacos.close());
  const keep = (registry: Registry): Registry => (t.after(() => registry.close()), registry);
  const open = (options?: DubboNacosRegistryOptions): Registry => keep(dubboNacosRegistry({ ...address, ...options }));
  return { nacos, open, raw: keep(nacosRegistry(address)) };
}

for (const registerMode of ["all", "interface", "instance"] as const) {
  test(`providers in Nacos come and go, with registerMode ${registerMode}`, { timeout }, async (t) => {
    const { open } = await start(t);
    const reader = open({ version: "1" });
    await untilListed(reader, "", show, users);
    const [first, second] = ["first", "second"].map((application) => open({ application, registerMode, version: "1" }));
    const lease = await first?.register(provider("a", users, 1));
    await first?.register(provider("a", orders, 1));
    await second?.register(provider("b", users, 2, "gray"));
    await untilListed(reader, "a dubbo+tri undefined, b dubbo+tri gray", show, users);
    await lease?.drain();
    await untilListed(reader, "b dubbo+tri gray", show, users);
    await untilListed(reader, "a dubbo+tri undefined", show, orders);
    await untilListed(open({ version: "2" }), "", show, orders);
    await untilListed(
      open({ version: "*" }),
      registerMode === "interface" ? "" : "a dubbo+tri undefined",
      show,
      orders,
    );
  });
}

for (const registerMode of ["all", "interface", "instance"] as const) {
  test(`a process sees its own provider leave and return, with registerMode ${registerMode}`, {
    timeout,
  }, async (t) => {
    const { open } = await start(t);
    const registry = open({ application: "own", registerMode });
    await registry.watch(suiteService)[Symbol.asyncIterator]().next();
    const lease = await registry.register(provider("a", suiteService, 1));
    const other = open({ application: "other", registerMode });
    const ports = [1];
    for (const isServing of [true, false, true]) {
      await lease.setServing(isServing);
      // Once a later provider is listed, the registry has also received the change of its own.
      ports.push(ports.length + 1);
      await other.register(provider(`b${ports.length}`, suiteService, ports.length));
      await untilCalled(registry, isServing ? ports : ports.slice(1));
    }
  });
}

test("a process calls its own provider as soon as it serves again", { timeout }, async (t) => {
  const { open } = await start(t);
  const registry = open({ clock: stoppedClock });
  await registry.watch(users)[Symbol.asyncIterator]().next();
  const lease = await registry.register(provider("a", users, 1));
  // Once a later provider is listed, the registry has also received the change of its own.
  await open().register(provider("b", users, 2));
  await untilListed(registry, "a up, b up", undefined, users);
  await lease.setServing(false);
  await open().register(provider("c", users, 3));
  await untilListed(registry, "a draining, b up, c up", undefined, users);
  const announced = lease.setServing(true);
  const { instances } = await registry.list(users);
  await announced;
  assert.equal(instances.find(({ id }) => id === "a")?.state, "up");
});

for (const registerMode of ["interface", "instance"] as const) {
  test(`a change does not encode the other providers again, with registerMode ${registerMode}`, {
    timeout,
  }, async (t) => {
    const { open } = await start(t);
    const reader = open();
    await open({ registerMode }).register(provider("first", users, 1));
    await untilListed(reader, "first up", undefined, users);
    const lease = await open({ registerMode }).register(provider("second", users, 2));
    await untilListed(reader, "first up, second up", undefined, users);
    const encode = t.mock.method(globalThis, "encodeURIComponent");
    const stringify = t.mock.method(JSON, "stringify");
    await lease.release();
    await untilListed(reader, "first up", undefined, users);
    assert.ok(!encode.mock.calls.some(({ result }) => result?.includes("first")));
    assert.ok(!stringify.mock.calls.some(({ result }) => result?.startsWith('["first"')));
  });
}

test("Nacos has Java's names, and one application instance for all services of a port", { timeout }, async (t) => {
  const { open, raw } = await start(t);
  const writer = open({ application: "shop", group: "eu" });
  for (const service of [users, orders]) await writer.register(provider("a", service, 1));
  const path = ({ metadata }: InstanceView): string => `${metadata["category"]} ${metadata["path"]}`;
  await untilListed(raw, `providers ${orders}`, path, "providers:org.acme.Shop___Orders::eu");
  const endpoints = '[{"port":1,"protocol":"dubbo"},{"port":1,"protocol":"tri"}]';
  await untilListed(raw, endpoints, ({ metadata }) => metadata["dubbo.endpoints"] ?? "", "shop");
});

test("instances, metadata and mappings return after Nacos has lost its data", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  await open({ registerMode: "instance" }).register(provider("a", users, 1));
  nacos.wipe();
  nacos.disconnectAll();
  await untilListed(open(), "a dubbo+tri undefined", show, users);
});

test("providers register although they race for the mapping, and find documents locked", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  nacos.lockedReads = 3;
  const register = (application: string, port: number): Promise<unknown> =>
    open({ application, registerMode: "instance" }).register(provider(application, users, port + 1));
  await Promise.all(["a", "b", "c"].map(register));
  await untilListed(open(), "a, b, c", ({ id }) => id, users);
});

test("enabled rules in Nacos are reported, also those that appear later", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  await open({ application: "users" }).register(provider("a", users, 1));
  nacos.write("dubbo", "pipit.condition-router", "enabled: false");
  nacos.write("dubbo", "users.tag-router", "enabled: true");
  const ignored: string[] = [];
  const reader = open({ onEvent: (event) => event.type === "entryIgnored" && ignored.push(event.name) });
  await reader.watch(users)[Symbol.asyncIterator]().next();
  while (ignored.length < 1) await sleep(5);
  nacos.write("dubbo", `${users}::.configurators`, "configs: []");
  while (ignored.length < 2) await sleep(5);
  assert.deepEqual(ignored, ["users.tag-router", `${users}::.configurators`]);
});

async function openScene(t: TestContext) {
  const { nacos, open } = await start(t);
  nacos.pushDelayMs = 5;
  const scene = leaseScene(t, (options) => open({ ...options, application: "shop" }), { protocols: ["tri"] });
  const disable = (port: number, isOut: boolean): void => nacos.editInConsole("shop", port, { enabled: !isOut });
  /** Adds a provider by interface. Pushes arrive in order, so a client that lists it has heard of all earlier changes. */
  async function addAndList(port: number, reader = scene.reader) {
    await open({ application: "shop", registerMode: "interface" }).register(provider(`z${port}`, suiteService, port));
    for await (const { instances } of reader.watch(suiteService)) {
      const ports = instances.map((instance) => instance.port);
      if (ports.includes(port)) return ports.sort((a, b) => a - b);
    }
    throw new Error("The watch has ended");
  }
  return { ...scene, nacos, open, disable, addAndList };
}

removalSuite("setServing of a Dubbo provider in Nacos", openScene);

removalSuite(
  "disabling a Dubbo provider under its application",
  (t) => openScene(t).then((scene) => ({ ...scene, setOut: scene.disable })),
  { keepsLast: true },
);

test("a new client skips a disabled provider, but not one that registers only by interface", { timeout }, async (t) => {
  const scene = await openScene(t);
  for (const port of [1, 2]) await scene.start(port);
  await scene.open({ application: "shop", registerMode: "interface" }).register(provider("z", suiteService, 3));
  scene.disable(1, true);
  const reader = scene.open();
  assert.ok((await reader.list(suiteService)).instances.every(({ port }) => port !== 1));
  await untilCalled(reader, [2, 3]);
});

test("providers leave if they are disabled while the client loads their metadata", { timeout }, async (t) => {
  const scene = await openScene(t);
  for (const port of [1, 2, 3]) await scene.start(port);
  const sendMetadata = scene.nacos.hold(/"dataId":"shop"/);
  await scene.reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilCalled(scene.reader, [1, 2, 3]);
  for (const port of [1, 2]) scene.disable(port, true);
  await untilCalled(scene.reader, [3]);
  sendMetadata();
  assert.deepEqual(await scene.addAndList(4), [3, 4]);
});

test("providers stay if they return from an outage by interface before their application", { timeout }, async (t) => {
  const scene = await openScene(t);
  for (const port of [1, 2, 3]) await scene.start(port);
  await scene.reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilCalled(scene.reader, [1, 2, 3]);
  // On a new connection, a hidden instance looks like one that has not registered again.
  for (const port of [1, 2, 3]) scene.disable(port, true);
  scene.nacos.disconnectAll();
  await untilCalled(scene.open(), [1, 2, 3]);
  await scene.addAndList(4);
  await scene.open({ application: "shop", registerMode: "instance" }).register(provider("first", suiteService, 5));
  await untilCalled(scene.reader, [1, 2, 3, 4, 5]);
});

test("disabled providers leave again once their application is back from an outage", { timeout }, async (t) => {
  const scene = await openScene(t);
  for (const port of [1, 2, 3]) await scene.start(port);
  await scene.reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilCalled(scene.reader, [1, 2, 3]);
  for (const port of [1, 2]) scene.disable(port, true);
  await untilCalled(scene.reader, [3]);
  scene.disable(3, true);
  scene.nacos.disconnectAll();
  await untilCalled(scene.reader, [1, 2, 3]);
  await scene.open({ application: "shop", registerMode: "instance" }).register(provider("first", suiteService, 4));
  await untilCalled(scene.reader, [3, 4]);
});

test("ports that only the metadata names stay if its next revision cannot be read", { timeout }, async (t) => {
  const scene = await openScene(t);
  await scene.open({ application: "shop", registerMode: "instance" }).register(provider("p", suiteService, 1));
  const services = { one: { name: suiteService, protocol: "tri", port: 2 } };
  scene.nacos.write("old", "shop", JSON.stringify({ services }));
  const setRevision = (revision: string) =>
    scene.nacos.editInConsole("shop", 1, { metadata: { "dubbo.metadata.revision": revision } });
  setRevision("old");
  await scene.reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilCalled(scene.reader, [2]);
  setRevision("new");
  assert.deepEqual(await scene.addAndList(4), [2, 4]);
});

test("providers stay if most move to metadata that cannot be read, until they are disabled", { timeout }, async (t) => {
  const scene = await openScene(t);
  for (const port of [1, 2, 3]) {
    const registry = scene.open({ application: "shop", registerMode: "instance" });
    await registry.register(provider(`p${port}`, suiteService, port));
  }
  const events: string[] = [];
  const reader = scene.open({ clock: stoppedClock, onEvent: ({ type }) => events.push(type) });
  await reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilCalled(reader, [1, 2, 3]);
  for (const port of [1, 2])
    scene.nacos.editInConsole("shop", port, { metadata: { "dubbo.metadata.revision": "new" } });
  while (!events.includes("entryIgnored")) await sleep(5, undefined, { signal: t.signal });
  assert.deepEqual(await scene.addAndList(4, reader), [1, 2, 3, 4]);
  scene.disable(1, true);
  await untilCalled(reader, [2, 3, 4]);
});

test("a sole provider leaves, although the console has saved the id of its predecessor", { timeout }, async (t) => {
  const scene = await openScene(t);
  await scene.start(1);
  scene.disable(1, false);
  await scene.start(1);
  await untilListed(scene.reader, "process-1 up, process-2 up");
  await scene.setOut(1, true);
  await untilCalled(scene.reader, []);
});

test("discovery needs no permission for Pipit's list of draining providers, or for applications", {
  timeout,
}, async (t) => {
  const scene = await openScene(t);
  scene.nacos.forbidden = /pipit-draining/;
  for (const port of [1, 2]) await scene.start(port);
  await untilCalled(scene.reader, [1, 2]);
  await scene.setOut(1, true);
  await untilCalled(scene.reader, [2]);
  scene.nacos.forbidden = /"group":"mapping"/;
  await untilCalled(scene.open(), [2]);
});
