// Against a fake server. ../peers/extended/nacos.test.ts runs the same suites against r-nacos.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Registry, systemRandom } from "@pipit/core";
import { freePort } from "../../../tooling/free-port.ts";
import { certificateFile, clientTls } from "../peers/servers/certificates.ts";
import { type NacosRegistryOptions, nacosRegistry } from "../src/nacos/index.ts";
import { decodePayload, encodePayload, prefixBytes } from "../src/nacos/payload.ts";
import { fakeClock } from "../../registry/test/fake-clock.ts";
import { openWritable, registration, registrySuite, suiteService } from "../../registry/test/registry-suite.ts";
import { assertExits } from "./remote/exits.ts";
import { FakeNacos } from "./remote/fake-nacos.ts";
import { outageSuite } from "./remote/outage-suite.ts";
import { assertSharedName, readerSuite, untilListed } from "./remote/reader-suite.ts";

const timeout = 120_000;
const onEvent = (): void => {};

describe("with a fake Nacos", () => {
  const nacos = new FakeNacos();
  let address: NacosRegistryOptions;
  let count = 0;
  before(async () => {
    address = await nacos.listen();
  });
  after(() => nacos.close());

  registrySuite("nacosRegistry", { open: () => openWritable(nacosRegistry({ ...address, namespace: `n${++count}` })) });

  readerSuite("Nacos", () => {
    const nacosGroup = `g${++count}`;
    return () => nacosRegistry({ ...address, nacosGroup, onEvent });
  });

  test("a change does not parse the metadata of the other instances again", { timeout }, async (t) => {
    const connect = (): Registry => nacosRegistry({ ...address, namespace: "unchanged" });
    const [writer, reader] = [connect(), connect()];
    t.after(() => Promise.all([writer.close(), reader.close()]));
    await writer.register({ ...registration("a"), port: 1 });
    await untilListed(reader, "a up");
    const parse = t.mock.method(JSON, "parse");
    await writer.register({ ...registration("b"), port: 2 });
    await untilListed(reader, "a up, b up");
    const parsedIds = parse.mock.calls.flatMap(({ arguments: [text] }) => /^\[\{\},"(\w)"/.exec(text)?.[1] ?? []);
    assert.deepEqual(parsedIds, ["b"]);
  });

  test("an idle connection does not keep the process alive", { timeout }, () =>
    assertExits("@pipit/registry-drivers/nacos", "nacosRegistry", address),
  );
});

outageSuite("nacosRegistry", async () => {
  const nacos = new FakeNacos();
  const address = await nacos.listen();
  const clock = fakeClock();
  return {
    expiryMs: 11_000,
    connect: () => nacosRegistry({ ...address, clock, onEvent }),
    async stop() {
      nacos.isUp = false;
      nacos.disconnectAll();
    },
    start: async () => void (nacos.isUp = true),
    wipe: async () => nacos.wipe(),
    expireSessions: async () => nacos.disconnectAll(),
    deleteEntries: async () => nacos.deleteInstances(),
    setCut: async (isCut) => void (nacos.isPaused = isCut),
    async pass(ms) {
      // Small steps let the sockets keep up with the virtual time.
      for (let passedMs = 0; passedMs < ms; passedMs += 50) await clock.advance(50);
      await sleep(1);
    },
    close: async () => nacos.close(),
  };
});

/** Starts a server for one test, and returns it with a function that opens registries. */
async function start(
  t: TestContext,
  tls?: Parameters<FakeNacos["listen"]>[0],
): Promise<[FakeNacos, (options?: NacosRegistryOptions) => Registry, NacosRegistryOptions]> {
  const nacos = new FakeNacos();
  const address = await nacos.listen(tls);
  t.after(() => nacos.close());
  const open = (options?: NacosRegistryOptions): Registry => {
    const registry = nacosRegistry({ ...address, onEvent, ...options });
    t.after(() => registry.close());
    return registry;
  };
  return [nacos, open, address];
}

test("a Nacos token is reused, renewed before it expires, and replaced if rejected", { timeout }, async (t) => {
  const [nacos, open] = await start(t);
  let nowMs = 0;
  const clock = { now: () => nowMs, after: () => () => {}, soon: queueMicrotask };
  const lease = await open({ clock, password: () => nacos.password }).register(registration("a"));
  const loginsAfterUpdate = async (weight: number): Promise<number> => {
    await lease.update({ weight });
    await untilListed(open(), String(weight), (instance) => String(instance.weight));
    return --nacos.logins; // without the reader's
  };
  assert.equal(await loginsAfterUpdate(2), 1);
  nowMs += 95_000;
  assert.equal(await loginsAfterUpdate(3), 2);
  nacos.tokens.clear();
  assert.equal(await loginsAfterUpdate(4), 3);
  await assert.rejects(open({ password: "wrong" }).register(registration("b")), /Login of user "ada" failed .* 403$/);
});

test("the login skips a server that is down, and a wrong user is not retried", { timeout }, async (t) => {
  const [, open, { servers = [] }] = await start(t);
  await open({ loginUrls: [`http://127.0.0.1:${await freePort()}`, `http://${servers[0]}/nacos/`] }).list(suiteService);
  const clock = fakeClock(); // a retry would wait forever
  await assert.rejects(open({ user: "bob", clock }).register(registration("a")), /500: wrong user or password$/);
});

test("an unreachable Nacos server is skipped, and a request to reconnect is obeyed", { timeout }, async (t) => {
  const [nacos, open, { servers = [], grpcPortOffset = 0 }] = await start(t);
  const grpcPort = Number(servers[0]?.split(":")[1]) + grpcPortOffset;
  const both = [await freePort(), grpcPort].map((port) => `127.0.0.1:${port}`);
  for (const order of [both, both.toReversed()]) {
    const random = { ...systemRandom, u32: () => 0 };
    const anonymous = { servers: order, grpcPortOffset: 0, user: undefined, password: undefined, random };
    await assert.rejects(open(anonymous).list(suiteService), /SubscribeServiceRequest failed with code 403/);
  }
  const recovered = new Promise<void>((resolve) => {
    const registry = open({ onEvent: ({ type }) => type === "recovered" && resolve() });
    void registry.list(suiteService).then(() => nacos.pushToAll("ConnectResetRequest"));
  });
  await recovered;
});

test("a Nacos subscription ends with its last watcher, and a malformed push is survived", { timeout }, async (t) => {
  const [nacos, open] = await start(t);
  const clock = fakeClock();
  const events: string[] = [];
  const registry = open({ clock, onEvent: ({ type }) => events.push(type) });
  const pass = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await clock.advance(50);
  };
  const watcher = registry.watch(suiteService)[Symbol.asyncIterator]();
  await watcher.next();
  nacos.pushToAll("NotifySubscriberRequest", { serviceInfo: null });
  await pass(() => events.includes("recovered") && nacos.subscriptions().length === 1);
  await watcher.return?.();
  await pass(() => nacos.subscriptions().length === 0);
});

test("services with one name in Nacos are serving independently", { timeout }, async (t) => {
  const [, open] = await start(t);
  await assertSharedName(open({ names: () => "shared" }), open({ names: () => "shared" }));
});

test("with tls, Nacos's certificate is checked", { timeout }, async (t) => {
  const [cert, key] = ["server.pem", "server.key"].map((name) => readFileSync(certificateFile(name)));
  const [, open] = await start(t, { cert, key });
  await open({ tls: { ...clientTls, serverName: "localhost" } }).register(registration("a"));
  await assert.rejects(open({ tls: {} }).list(suiteService), /certificate/);
});

test("if TLS covers only Nacos's gRPC port, the login has a URL of its own", { timeout }, async (t) => {
  const [cert, key] = ["server.pem", "server.key"].map((name) => readFileSync(certificateFile(name)));
  const [, open, { servers = [] }] = await start(t, { cert, key, onlyGrpc: true });
  const tls = { ...clientTls, serverName: "localhost" };
  await assert.rejects(open({ tls }).list(suiteService), /see the option loginUrls/);
  await open({ tls, loginUrls: [`http://${servers[0]}`] }).register(registration("a"));
  assert.throws(() => open({ tls, loginUrls: ["http://nacos.invalid"] }), /password is not sent over plaintext/);
});

test("a truncated Nacos payload is an error, and unknown fields are skipped", () => {
  const payload = { type: "Long", body: { text: "é".repeat(200) } };
  const message = encodePayload(payload, "127.0.0.1", "token").subarray(prefixBytes);
  assert.deepEqual(decodePayload(Buffer.concat([Buffer.of(0x08, 0x96, 0x01, 0x0d, 1, 2, 3, 4), message])), payload);
  for (let length = 0; length < message.length; length++)
    assert.throws(() => decodePayload(message.subarray(0, length)));
});

test("invalid Nacos options are rejected by name", () => {
  assert.throws(() => nacosRegistry({ servers: [] }), /Option servers/);
  assert.throws(() => nacosRegistry({ namespace: "" }), /Option namespace/);
  assert.throws(() => nacosRegistry({ grpcPortOffset: 65_000 }), /Option grpcPortOffset/);
});
