// Dubbo 3.2 with its default settings, as provider and as consumer. The tests share one Java process at a time.
import { TestRegistry } from "./test-registry.ts"; // before everything else
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { dubbo } from "@pipit/dubbo";
import { openZooKeeper } from "@pipit/registry-drivers/internal";
import {
  any,
  bool,
  type CallOptions,
  createClient,
  createServer,
  i32,
  optional,
  type PipitServer,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { until } from "../../../tooling/until.ts";
import { JavaPeer } from "./java-peer.ts";
import { host } from "./own-network.ts";
import { handlers, overloads, user, Users } from "./user-service.ts";

const polling = { timeoutMs: 60_000, intervalMs: 100 };

const timeout = 300_000;
const defaults = { timeoutMs: 30_000 };
const protocols = [
  { protocol: "dubbo", scheme: "dubbo", port: 20880 },
  { protocol: "triple", scheme: "tri", port: 50051 },
] as const;
type Protocol = (typeof protocols)[number]["protocol"];

const none = struct({});
const Page = struct({ isDeleted: optional(bool), URL: optional(string) }, { name: "org.acme.Probe$Page" });
const Point = struct({ x: optional(i32), y: optional(i32) }, { name: "org.acme.Probe$Point" });
const Tracer = service("org.acme.Probe", { trace: unary(none, string) });
const Probe = service("org.acme.Probe", {
  page: unary(none, Page),
  anything: unary(none, any),
  point: unary(none, Point),
  save: unary(any, string),
});
const Front = service("org.acme.Front", { trace: unary(none, string) });

const zooKeeper = new TestRegistry();
let java = new JavaPeer({ version: "3.2" });
const opened: { close(): Promise<unknown> }[] = [];
const closeLater = <T extends (typeof opened)[number]>(one: T): T => (opened.push(one), one);
const bothProtocols = () => protocols.map(({ protocol }) => dubbo({ protocol, overloads, version: "*" }));

/** A client that is told neither the provider's version, nor its path or token. */
function connect(protocol: Protocol, types?: Record<string, string[]>): ReturnType<typeof createClient> {
  const target = { registry: zooKeeper.open({ version: "*", ttlMs: 10_000 }) };
  return closeLater(createClient({ target, transport: dubbo({ protocol, overloads: types }), defaults }));
}

describe("Dubbo 3.2", { timeout }, () => {
  after(async () => {
    java.stop();
    for (const one of opened.reverse()) await one.close();
  });
  let pipitPort = 0;
  const fronts = new Map<string, PipitServer>();

  test("starts as a canary beside an untagged Pipit server", async () => {
    const server = closeLater(createServer({ registry: zooKeeper.open({ version: "2.0.0", ttlMs: 10_000 }) }))
      .handle(Tracer, { trace: (_, { tag }) => `pipit(${tag})` })
      .handle(Users, handlers);
    pipitPort = (await server.listen({ transport: bothProtocols() })).port;
    await java.ask(`provide-canary ${zooKeeper.url}`);
    const admin = openZooKeeper({ servers: [zooKeeper.address] }, "/dubbo").client;
    const urls = await admin.children(`/dubbo/${Probe.name}/providers`).finally(() => admin.close());
    assert.match(urls.join(), /prefer.serialization%3Dfastjson2/, "the default of Dubbo 3.2");
    const registry = zooKeeper.open({ version: "1.0.0" });
    await until(async () => (await registry.list(Probe.name)).instances.length === 2, polling);
    const { instances } = await registry.list(Probe.name);
    assert.deepEqual(
      instances.map(({ tag }) => tag),
      ["gray", "gray"],
    );
  });

  // This test must precede those that change rules or providers which Java watches. Dubbo 3.2 delays each such
  // notification by 5 s, so they queue up. One that arrives during the shutdown makes Java keep its ports open while
  // it unexports its services, and a changed override even registers the provider again.
  test("a graceful restart of the provider fails no call, with or without a registry", async () => {
    const calls = protocols.flatMap(({ protocol, port }) => {
      const tracer = connect(protocol).service(Tracer);
      const target = [`${host}:${port}`, `${host}:${pipitPort}`];
      // The default backoff grows with the time that Java takes to start.
      const connection = { backoff: { maxMs: 2_000 } };
      const client = closeLater(createClient({ target, transport: dubbo({ protocol }), defaults, connection }));
      // Dubbo 3.2 closes Triple connections without waiting for open calls. Without a registry, only a retry saves them.
      const attachment = unary(string, string, { idempotency: protocol === "triple" ? "safe" : "none" });
      const users = client.service(service(Users.name, { attachment }));
      const byAddress = async (): Promise<string> => {
        let server = "";
        await users.attachment("a", {
          metadata: { a: "b" },
          onEnd: ({ trailers }) => void (server = trailers?.text("served-by") ?? ""),
        });
        return server;
      };
      return [() => tracer.trace({}, { tag: "gray" }), byAddress];
    });
    const failures: string[] = [];
    const reachedJava = new Set<unknown>();
    const end = new AbortController();
    let pauseMs = 5;
    const loops = [...calls, ...calls].map(async (call) => {
      while (!end.signal.aborted) {
        await call().then(
          (server) => server.startsWith("java") && reachedJava.add(call),
          (error: unknown) => failures.push(String(error)),
        );
        await sleep(pauseMs);
      }
    });
    try {
      await until(() => reachedJava.size === calls.length, polling);
      await java.terminate();
      reachedJava.clear();
      pauseMs = 100; // leaves the processor to the starting JVM
      java = new JavaPeer({ version: "3.2" });
      await java.ask(`provide-canary ${zooKeeper.url}`);
      await until(() => reachedJava.size === calls.length, polling);
    } finally {
      end.abort();
      await Promise.all(loops);
      assert.deepEqual(failures.slice(0, 10), []);
    }
  });

  for (const { protocol, scheme, port } of protocols) {
    test(`a Pipit client routes by tag, and uses the provider's version, path and token, over ${protocol}`, async () => {
      const tracer = connect(protocol).service(Tracer);
      const trace = async (options?: CallOptions): Promise<string[]> => [
        ...new Set(await Promise.all(Array.from({ length: 40 }, () => tracer.trace({}, options)))),
      ];
      assert.deepEqual(await trace(), ["pipit(undefined)"]);
      assert.deepEqual(await trace({ tag: "gray" }), ["java(gray)"]);
      assert.deepEqual(await trace({ tag: "gray", tagFallback: false }), ["java(gray, forced)"]);
      assert.deepEqual(await trace({ tag: "blue" }), ["pipit(blue)"]);
    });

    test(`generic calls lose no field silently over ${protocol}`, async () => {
      const probe = connect(protocol).service(Probe);
      const gray = { tag: "gray" };
      assert.deepEqual(await probe.page({}, gray), { isDeleted: true, URL: "x" });
      const anything = await probe.anything({}, gray);
      assert.deepEqual(anything, { deleted: true, uRL: "x" });
      assert.equal(await probe.save(anything, gray), "true x");
      assert.equal(await probe.save({ isDeleted: true, URL: "y" }, gray), "true y");
      await assert.rejects(probe.point({}, gray), /Probe\$Point arrived without "x".*overloads/);
      assert.deepEqual(await connect(protocol, { point: [] }).service(Probe).point({}, gray), { x: 1, y: 2 });
    });

    test(`replies, exceptions and errors of the framework arrive over ${protocol}`, async () => {
      const transport = dubbo({ protocol, overloads });
      const client = closeLater(createClient({ target: `${host}:${port}`, transport, defaults }));
      assert.deepEqual(await client.service(Users).findUser([7, "eu"]), user(7, "Ann of eu"));
      await assert.rejects(client.service(Users).findUser([-1, "eu"]), { error: "notFound", data: { id: -1 } });
      const Unknown = service(Users.name, { nope: unary(none, string) });
      await assert.rejects(client.service(Unknown).nope({}), /nope/);
      await assert.rejects(client.service(Front).trace({}), /org\.acme\.Front/);
    });

    test(`a Java gateway sends a long as a string over ${protocol}`, async () => {
      assert.match((await java.ask(`generic ${scheme}://${host}:${pipitPort}`)).join(), /Ann of eu/);
    });
  }

  test("a Java consumer routes by tag to Pipit servers, which pass the tag on to Java", async () => {
    for (const tag of [undefined, "gray"]) {
      for (const { protocol } of protocols) {
        const tracer = connect(protocol).service(Tracer);
        const registry = zooKeeper.open({ application: "front", ttlMs: 10_000 });
        const server = closeLater(createServer({ registry, tag }));
        fronts.set(`${protocol} ${tag ?? "stable"}`, server);
        await server
          .handle(Front, { trace: async () => `${protocol} ${tag ?? "stable"} > ${await tracer.trace({})}` })
          .listen({ transport: dubbo({ protocol }) });
      }
    }
    for (const { protocol, scheme } of protocols) {
      const trace = (tag: string): Promise<string[]> => java.ask(`trace ${zooKeeper.url} ${scheme} ${tag}`);
      assert.deepEqual(await trace(""), [`${protocol} stable > pipit(undefined)`]);
      assert.deepEqual(await trace("gray"), [`${protocol} gray > java(gray)`]);
      assert.deepEqual(await trace("blue"), [`${protocol} stable > pipit(blue)`]);
      assert.deepEqual(await trace("blue force"), ["no provider"]);
    }
  });

  test("a Java consumer avoids servers that are out of rotation, also the last one and the only one of a tag", async () => {
    // Both protocols change together: Java ignores a list that has only providers of other protocols.
    const setServing = (group: string, serving: boolean): Promise<unknown> =>
      Promise.all(protocols.map(async ({ protocol }) => fronts.get(`${protocol} ${group}`)?.setServing(serving)));
    const reaches = async (tag: string, group: string | undefined): Promise<void> => {
      for (const { protocol, scheme } of protocols) {
        const expected = group === undefined ? "no provider" : `${protocol} ${group}`;
        let reached = "";
        for (let tries = 0; tries < 150 && reached !== expected; tries++) {
          if (tries > 0) await sleep(200);
          const results = await java.ask(`trace ${zooKeeper.url} ${scheme} ${tag}`);
          reached = results.map((result) => result.replace(/ > .*/, "")).join();
        }
        assert.equal(reached, expected, `over ${protocol}, with the tag "${tag}"`);
      }
    };
    await setServing("gray", false);
    await reaches("gray", "stable");
    await reaches("gray force", undefined);
    await setServing("stable", false);
    await reaches("", undefined);
    await Promise.all([setServing("gray", true), setServing("stable", true)]);
    await reaches("gray", "gray");
    await reaches("", "stable");
  });

  test("routing rules that Pipit does not apply are reported once, also those that appear later", async () => {
    const admin = openZooKeeper({ servers: [zooKeeper.address] }, "/dubbo").client;
    const center = "/dubbo/config/dubbo";
    const url = (category: string, scheme: string, query: string): string =>
      `/dubbo/${Probe.name}/${category}/${encodeURIComponent(`${scheme}://0.0.0.0/${Probe.name}?version=1.0.0&${query}`)}`;
    // These rules match no call, since the Java process reads them too.
    const yaml = "configVersion: v3.0\nenabled: true\n";
    const write = (path: string, data = yaml): Promise<void> => admin.createFolder(path, data);
    const early = [url("routers", "condition", "rule=a"), `${center}/java-peer.tag-router`];
    const late = [
      url("routers", "script", "rule=b"),
      url("configurators", "override", "timeout=5000&weight=100"),
      `${center}/${Probe.name}:1.0.0:.condition-router`,
      `${center}/${Probe.name}:1.0.0:.configurators`,
      `${center}/shop.condition-router`,
      `${center}/java-peer.script-router`,
      `${center}/java-peer.MESHAPPRULE`,
    ];
    for (const path of early) await write(path);
    await write(url("routers", "condition", "rule=c&enabled=false"));
    await write(url("configurators", "override", "category=configurators&weight=100"));
    await write(`${center}/${Probe.name}:2.0.0:.condition-router`);
    await write(`${center}/other.tag-router`);
    await write(`${center}/shop.configurators`, "enabled: false\n");

    const reported: string[] = [];
    const registry = zooKeeper.open({
      application: "shop",
      version: "1.0.0",
      ttlMs: 10_000,
      onEvent(event) {
        if (event.type === "entryIgnored" && /but Pipit does not/.test(String(event.error))) reported.push(event.name);
      },
    });
    const watch = registry.watch(Probe.name)[Symbol.asyncIterator]();
    await watch.next();
    await until(() => reported.length >= early.length, polling);
    for (const path of late) await write(path);
    await until(() => reported.length >= early.length + late.length, polling);
    await admin.write(`${center}/shop.configurators`, yaml);
    await until(() => reported.includes(`${center}/shop.configurators`), polling);
    assert.deepEqual(reported.sort(), [...early, ...late, `${center}/shop.configurators`].sort());
    await watch.return?.();
    for (const path of [...early, ...late]) await admin.remove(path);
    admin.close();
  });
});
