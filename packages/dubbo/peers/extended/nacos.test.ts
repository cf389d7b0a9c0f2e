// Dubbo 3.3 with its default settings, and Pipit, find each other in r-nacos.
import { host } from "../own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { type DubboNacosRegistryOptions, dubboNacosRegistry } from "@pipit/dubbo/nacos";
import { createClient, createServer, type Registry, type Server, service, string, struct, unary } from "pipit";
import { eventually } from "../../../../tooling/until.ts";
import {
  type NacosServer,
  nacosUser,
  slowLoginClock,
  startNacos,
} from "../../../registry-drivers/peers/extended/nacos-server.ts";
import { JavaPeer } from "../java-peer.ts";
import { servedBy } from "../test-registry.ts";
import { handlers, overloads, Users } from "../user-service.ts";

const polling = { timeoutMs: 60_000, intervalMs: 500 };

const timeout = 600_000;
const protocols = [
  { protocol: "dubbo", scheme: "dubbo" },
  { protocol: "triple", scheme: "tri" },
] as const;
const Probe = service("org.acme.Probe", { trace: unary(struct({}), string) });
const Front = service("org.acme.Front", { trace: unary(struct({}), string) });

let nacos: NacosServer;
/** Java caches what it has discovered, and writes logs, in its home folder. */
const homes = mkdtempSync(join(tmpdir(), "pipit-java-"));

before(async () => {
  nacos = await startNacos();
});
after(async () => {
  await nacos.process.close();
  rmSync(homes, { recursive: true, force: true });
});

/** A namespace, as Java and Pipit use it. Everything is closed when the test ends. */
function namespaceOf(t: TestContext, namespace?: string, secured?: NacosServer) {
  const opened: { close(): unknown }[] = [];
  t.after(async () => {
    for (const one of opened.reverse()) await one.close();
  });
  const keep = <T extends (typeof opened)[number]>(one: T): T => (opened.push(one), one);
  const address = `${host}:${(secured ?? nacos).port}`;
  const login = secured && { ...nacosUser, clock: slowLoginClock };
  const query = new URLSearchParams({
    ...(login && { username: login.user, password: login.password }),
    ...(namespace && { namespace }),
  });
  const open = (options: DubboNacosRegistryOptions = {}): Registry =>
    keep(dubboNacosRegistry({ servers: [address], namespace, ...login, onEvent: () => {}, ...options }));
  return {
    url: `nacos://${address}?${query.toString()}`,
    open,
    java(settings: Readonly<Record<string, string>> = {}): JavaPeer {
      const peer = new JavaPeer({ settings: { ...settings, "user.home": mkdtempSync(join(homes, "home-")) } });
      keep({ close: () => peer.stop() });
      return peer;
    },
    server: (options?: DubboNacosRegistryOptions, tag?: string): Server =>
      keep(createServer({ registry: open(options), tag })),
    client: (protocol: "dubbo" | "triple", options?: DubboNacosRegistryOptions) =>
      keep(createClient({ target: { registry: open(options) }, transport: dubbo({ protocol, overloads }) })),
  };
}

for (const { protocol, scheme } of protocols) {
  test(`Java finds a Pipit server over ${protocol}, also after Nacos has lost its data`, { timeout }, async (t) => {
    const space = namespaceOf(t, protocol === "dubbo" ? undefined : "shop");
    const serve = async (name: string): Promise<Server> => {
      const server = space.server({ application: "users" }).handle(Users, { ...handlers, describeText: () => name });
      await server.listen({ transport: dubbo({ protocol, overloads }) });
      return server;
    };
    const first = await serve("first");
    const consumer = space.java();
    assert.deepEqual(await consumer.ask(`find ${space.url}`), ["first"]);
    await nacos.process.stop();
    assert.deepEqual(await consumer.ask(`find ${space.url}`), ["first"], "calls go on");
    await nacos.process.start();
    const second = await serve("second");
    await first.close();
    await eventually(async () => assert.deepEqual(await consumer.ask(`find ${space.url}`), ["second"]), polling);
    consumer.stop();
    await nacos.process.stop();
    nacos.process.wipe();
    await nacos.process.start();
    const newcomer = space.java({ "dubbo.application.migration.step": "FORCE_APPLICATION" });
    assert.deepEqual(await newcomer.ask(`find ${space.url}`), ["second"]);
    await second.close();
  });

  for (const mode of ["all", "interface", "instance"]) {
    test(`a Pipit client finds Java over ${protocol}, with register-mode ${mode}`, { timeout }, async (t) => {
      const space = namespaceOf(t, mode === "all" && protocol === "triple" ? undefined : `${mode}-${scheme}`);
      const client = space.client(protocol, { version: "1.0.0", group: "eu" });
      const remote =
        protocol === "triple" && mode === "instance" ? { "dubbo.application.metadata-type": "remote" } : {};
      const settings = mode === "all" ? {} : { "dubbo.application.register-mode": mode, ...remote };
      await space.java(settings).ask(`provide ${scheme} 50052 ${space.url} 1.0.0 eu`);
      assert.equal(await servedBy(client), "java");
      assert.deepEqual((await space.open().list(Users.name)).instances, [], "of another version");
      assert.deepEqual(
        (await space.open({ namespace: "other", version: "*", group: "*" }).list(Users.name)).instances,
        [],
      );
    });
  }
}

test("Java finds a Pipit server that registers only by interface, in a Nacos group", { timeout }, async (t) => {
  const space = namespaceOf(t, "grouped");
  const selector = { version: "1.0.0", group: "eu" };
  const server = space.server({ ...selector, registerMode: "interface", nacosGroup: "team" }).handle(Users, handlers);
  await server.listen({ transport: dubbo({ ...selector, overloads }) });
  assert.deepEqual(await space.java().ask(`find ${space.url}&group=team 1.0.0 eu`), ["the text found"]);
});

test("Java and Pipit find each other in a Nacos that requires a login", { timeout }, async (t) => {
  const secured = await startNacos(3_600);
  const space = namespaceOf(t, "secured", secured);
  t.after(() => secured.process.close());
  await space
    .server()
    .handle(Front, { trace: () => "pipit" })
    .listen({ transport: dubbo() });
  const [provider, consumer] = [space.java(), space.java()];
  await provider.ask(`provide tri 50052 ${space.url}`);
  assert.equal(await servedBy(space.client("triple")), "java");
  assert.deepEqual(await consumer.ask(`trace ${space.url} tri`), ["pipit"]);
});

test("tags route in both directions, over both protocols on one port, and rules are reported", {
  timeout,
}, async (t) => {
  const space = namespaceOf(t, "tags");
  for (const tag of [undefined, "gray"]) {
    const server = space
      .server({ application: "front" }, tag)
      .handle(Users, handlers)
      .handle(Front, { trace: () => `pipit(${tag})` });
    await server.listen({ transport: protocols.map(({ protocol }) => dubbo({ protocol, overloads })) });
  }
  const [provider, consumer] = [space.java(), space.java()];
  await provider.ask(`provide-canary ${space.url}`);
  for (const { protocol, scheme } of protocols) {
    await eventually(
      async () => assert.deepEqual(await consumer.ask(`trace ${space.url} ${scheme}`), ["pipit(undefined)"]),
      polling,
    );
    await eventually(
      async () => assert.deepEqual(await consumer.ask(`trace ${space.url} ${scheme} gray`), ["pipit(gray)"]),
      polling,
    );
    const probe = space.client(protocol, { version: protocol === "dubbo" ? "1.0.0" : "*" }).service(Probe);
    await eventually(async () => assert.deepEqual(await probe.trace({}, { tag: "gray" }), "java(gray)"), polling);
    await assert.rejects(probe.trace({}, { timeoutMs: 1_000 }), { code: "unavailable" });
  }
  const ignored: string[] = [];
  const registry = space.open({
    version: "1.0.0",
    onEvent: (event) => event.type === "entryIgnored" && ignored.push(event.name),
  });
  await registry.watch(Probe.name)[Symbol.asyncIterator]().next();
  const rule = { tenant: "tags", group: "dubbo", dataId: "java-peer.tag-router", content: "enabled: true" };
  await nacos.call("POST", "/cs/configs", rule);
  await eventually(() => assert.deepEqual(ignored, ["java-peer.tag-router"]), polling);
});
