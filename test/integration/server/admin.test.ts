// The admin service: who may call it, what it changes, and what it reports.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { http, httpHandler } from "@pipit/http";
import { tcpStreams } from "@pipit/transport-tcp";
import {
  type ClientStats,
  createClient,
  createServer,
  Health,
  memoryRegistry,
  Reflection,
  RpcError,
  type ServerOptions,
  service,
  string,
  unary,
} from "pipit";
import { Admin, type AdminOptions, serveAdmin } from "pipit/server/admin";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { warningsOf } from "../../../tooling/warnings.ts";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

const Shop = service("shop.Shop", { get: unary(string, string) });
const Bank = service("shop.Bank", { get: unary(string, string) });
const token = "a token of the operators";
const asOperator = { metadata: { authorization: `Bearer ${token}` } };

async function start(
  t: TestContext,
  rules: AdminOptions | undefined,
  options: ServerOptions<unknown, typeof Admin> = {},
) {
  const handlers = {
    get(text: string): string {
      if (text === "") throw new RpcError("invalid_argument", "No text");
      return text;
    },
  };
  const server = createServer(mountable({ id: "a", ...options }))
    .handle(Shop, handlers)
    .handle(Bank, handlers);
  const lines: string[] = [];
  if (rules !== undefined) serveAdmin(server, { log: (line) => void lines.push(line), ...rules });
  const target = `127.0.0.1:${(await server.listen()).port}`;
  const client = createClient({ target });
  t.after(() => Promise.all([client.close(), server.close({ graceMs: 0 })]));
  const ready = async (): Promise<number> => (await fetch(`http://${target}/readyz`)).status;
  return { server, client, admin: client.service(Admin), target, lines, ready };
}

test("a server has no admin service by default, also with reflection", async (t) => {
  const { admin } = await start(t, undefined, { reflection: true });
  assert.equal((await failure(admin.offline({}, asOperator))).code, "unimplemented");
});

test("serveAdmin needs a rule, and a rule that is unset is an error", () => {
  const authorize = (): boolean => true;
  const rows: [unknown, RegExp][] = [
    [{}, /needs a rule/],
    [{ token: undefined, authorize }, /Option token/],
    [{ token: "short" }, /^TypeError: Option token: expected a string of at least 16 characters$/],
    [{ token, authorize: undefined }, /Option authorize/],
    [{ token, authorise: authorize }, /no option "authorise"/],
    [{ token, log: console }, /Option log/],
  ];
  for (const [options, error] of rows) assert.throws(() => serveAdmin(createServer(), options as AdminOptions), error);
  assert.throws(() => serveAdmin({} as never, { token }), /expected a server from createServer/);
});

const denied: Record<string, [AdminOptions, Record<string, string>?]> = {
  "a customer on loopback, without the token": [{ token }],
  "a wrong token": [{ token }, { authorization: `Bearer ${token}x` }],
  "the token, if authorize says no": [{ token, authorize: () => false }, asOperator.metadata],
  "authorize's yes, without the token": [{ token, authorize: () => true }],
  "a rule that returns nothing": [{ authorize: () => undefined as never }],
  "a rule that returns the user": [{ authorize: ({ user }) => user as never }],
  "a rule that resolves to false": [{ authorize: async () => false }],
};
for (const [name, [rules, metadata]] of Object.entries(denied)) {
  test(`no method is allowed for ${name}`, async (t) => {
    const { admin, lines, ready } = await start(t, rules, { identify: () => "customer" });
    for (const method of ["status", "online", "offline"] as const) {
      assert.equal((await failure(admin[method]({}, { metadata }))).code, "permission_denied");
    }
    assert.deepEqual([lines, await ready()], [[], 200]);
  });
}

test("identify applies too, unless the service is public, which leaves its own rule in force", async (t) => {
  const closed = await start(t, { token }, { identify: () => undefined });
  assert.equal((await failure(closed.admin.status({}, asOperator))).code, "unauthenticated");
  const { admin } = await start(t, { token }, { identify: () => undefined, publicMethods: [Admin] });
  assert.equal((await failure(admin.status({}))).code, "permission_denied");
  assert.equal((await admin.status({}, asOperator)).state, "serving");
});

test("a rule that throws denies the call", async (t) => {
  const { admin, ready } = await start(t, { authorize: () => assert.fail("The directory is down") }, { onError() {} });
  assert.deepEqual([(await failure(admin.offline({}))).code, await ready()], ["internal", 200]);
});

test("HTTP and WebSocket serve it only if it is listed, and then still ask its rule", async (t) => {
  const { server } = await start(t, { token });
  for (const services of [undefined, [Shop], [Admin]]) {
    const { port } = await server.listen({ transport: http({ services, webSocket: true }) });
    const isListed = services?.[0] === Admin;
    for (const [scheme, transport] of [
      ["http", http()],
      ["ws", webSocketOver(tcpStreams())],
    ] as const) {
      await using client = createClient({ target: `${scheme}://127.0.0.1:${port}`, transport });
      const admin = client.service(Admin);
      assert.equal((await failure(admin.status({}))).code, isListed ? "permission_denied" : "unimplemented");
      if (isListed) assert.equal((await admin.status({}, asOperator)).state, "serving");
      else assert.equal((await failure(admin.offline({}, asOperator))).code, "unimplemented");
    }
    const headers = { "content-type": "application/json", ...asOperator.metadata };
    const request = new Request("http://localhost/pipit.Admin/online", { method: "POST", headers, body: "{}" });
    assert.equal((await httpHandler(server, { services }).fetch(request)).ok, isListed);
  }
});

test("it is not announced or listed", async (t) => {
  const registry = memoryRegistry();
  const { client } = await start(t, { token }, { registry, reflection: true });
  assert.deepEqual((await registry.list(Admin.name)).instances, []);
  assert.deepEqual((await client.service(Health).check({})).services, [Shop.name, Bank.name]);
  assert.equal((await client.service(Health).check(undefined as never)).status, "serving", "no request is needed");
  assert.equal((await client.service(Reflection).list({})).services.length, 2);
});

test("offline and not ready do not undo each other", async (t) => {
  const registry = memoryRegistry();
  const { server, client, admin, ready } = await start(t, { token }, { registry });
  const seen = async (): Promise<unknown[]> => [
    (await admin.status({}, asOperator)).state,
    (await client.service(Health).check({})).reason,
    await ready(),
    (await registry.list(Shop.name)).instances[0]?.state,
  ];
  assert.equal((await admin.offline({}, asOperator)).isAnnounced, true);
  await server.setServing(true);
  assert.deepEqual(await seen(), ["offline", "offline", 503, "draining"]);
  await server.setServing(false);
  assert.equal((await admin.online({}, asOperator)).state, "not_ready");
  assert.deepEqual(await seen(), ["not_ready", "not_ready", 503, "draining"]);
  await server.setServing(true);
  assert.deepEqual(await seen(), ["serving", undefined, 200, "up"]);
});

test("one service goes offline, and online for the server brings it back", async (t) => {
  const { admin } = await start(t, { token });
  const after = async (method: "online" | "offline", name?: string): Promise<string> => {
    const { state, services } = await admin[method]({ service: name }, asOperator);
    return [state, ...services.map((each) => each.state)].join(" ");
  };
  assert.equal(await after("offline", Shop.name), "serving offline serving");
  assert.equal(await after("offline", Bank.name), "offline offline offline");
  assert.equal(await after("online", Bank.name), "serving offline serving");
  assert.equal(await after("online"), "serving serving serving");
});

test("an operator reaches a server at its concurrency limit, and admin calls are limited too", async (t) => {
  const [started, released] = [deferred<void>(), deferred<boolean>()];
  const authorize: AdminOptions["authorize"] = ({ metadata }) => !metadata.text("x-slow") || released.promise;
  const { server, client, admin } = await start(t, { authorize }, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
  const Stuck = service("shop.Stuck", { get: unary(string, string) });
  server.handle(Stuck, { get: () => (started.resolve(), released.promise.then(String)) });
  const stuck = client.service(Stuck).get("");
  await started.promise;
  const { state, inFlight } = await admin.offline({});
  assert.deepEqual([state, inFlight], ["offline", 1]);
  const slow = Array.from({ length: 4 }, () => admin.status({}, { metadata: { "x-slow": "1" } }));
  assert.equal((await failure(admin.status({}))).code, "resource_exhausted");
  released.resolve(true);
  await Promise.all([stuck, ...slow]);
  assert.equal((await admin.status({})).inFlight, 0);
});

test("a server at its concurrency limit answers probes, and probes that hang leave room for an operator", async (t) => {
  const released = deferred<string>();
  let started = deferred<void>();
  const { client, admin, target } = await start(
    t,
    { token },
    {
      maxConcurrentCalls: 1,
      maxQueuedCalls: 0,
      identify: ({ metadata }) => (metadata.text("x-slow") ? (started.resolve(), released.promise) : "ada"),
    },
  );
  const slow = { metadata: { "x-slow": "1" } };
  const probe = async (options = {}): Promise<string> => {
    await using prober = createClient({ target, retries: false });
    return (await prober.service(Health).check({}, options)).status;
  };
  const pending = [client.service(Shop).get("a", slow)];
  await started.promise;
  assert.equal(await probe(), "serving");
  const besideCalls = await failure(client.service(Health).check({}));
  assert.equal(besideCalls.code, "resource_exhausted", "a connection gets no more than its share");
  for (const _ of [1, 2]) {
    started = deferred();
    pending.push(probe(slow));
    await started.promise;
  }
  assert.equal((await failure(probe())).code, "resource_exhausted");
  assert.equal((await admin.status({}, asOperator)).inFlight, 3);
  released.resolve("ada");
  await Promise.all(pending);
});

test("a probe above the concurrency limit does not keep a queued call from a free slot", async (t) => {
  const gate = () => ({ started: deferred<void>(), released: deferred<string>() });
  const [call, probe] = [gate(), gate()];
  const { server, client, admin, target } = await start(
    t,
    { token },
    {
      maxConcurrentCalls: 1,
      maxQueueWaitMs: 60_000,
      identify({ metadata }) {
        if (!metadata.text("x-slow")) return "ada";
        const { started, released } = metadata.text("x-slow") === "call" ? call : probe;
        started.resolve();
        return released.promise;
      },
    },
  );
  await using prober = createClient({ target });
  const first = client.service(Shop).get("a", { metadata: { "x-slow": "call" } });
  await call.started.promise;
  const probed = prober.service(Health).check({}, { metadata: { "x-slow": "probe" }, timeoutMs: 60_000 });
  await probe.started.promise;
  const second = client.service(Shop).get("b");
  // The server reads the calls of one connection in order.
  await admin.status({}, asOperator);
  assert.equal(server.stats().queued, 1);
  call.released.resolve("ada");
  assert.deepEqual(await Promise.all([first, second]).finally(() => probe.released.resolve("ada")), ["a", "b"]);
  await probed;
});

test("a request that selects nothing known changes nothing", async (t) => {
  const { admin, lines, ready } = await start(t, { token });
  for (const name of ["Shop", "", Health.name, null, 7]) {
    assert.equal((await failure(admin.offline({ service: name as string }, asOperator))).code, "not_found");
  }
  for (const request of [{ servce: Shop.name }, Shop.name, null]) {
    assert.equal((await failure(admin.offline(request as {}, asOperator))).code, "invalid_argument");
  }
  assert.deepEqual([lines, await ready()], [[], 200]);
});

test("each change is logged with its caller, on one line and without the token", async (t) => {
  const byToken = await start(t, { token });
  await byToken.admin.offline({}, asOperator);
  await byToken.admin.status({}, asOperator);
  const byUser = await start(t, { authorize: () => true }, { identify: () => ({ id: "ada\n\x9b\u202e" }) });
  await byUser.admin.online({ service: Shop.name });
  const byCertificate = await start(t, { authorize: () => true }, { authenticate: () => "ops" });
  await byCertificate.admin.online({});
  assert.deepEqual(
    [byToken, byUser, byCertificate].flatMap(({ lines }) => lines.map((line) => line.replace(/:\d+$/, ""))),
    [
      "Server a was set offline by an operator at 127.0.0.1",
      'Service shop.Shop of server a was set online by "ada\\n\\u009b\\u202e" at 127.0.0.1',
      'Server a was set online by "ops" at 127.0.0.1',
    ],
  );
});

test("the operator learns that the registry has failed, and a failing log stops nothing", async (t) => {
  const registry = memoryRegistry();
  const { admin, ready } = await start(t, { token, log: () => assert.fail("The disk is full") }, { registry });
  await registry.close();
  const warnings = await warningsOf(async () => assert.equal((await admin.offline({}, asOperator)).isAnnounced, false));
  assert.deepEqual([warnings[0], await ready()], ["The disk is full", 503]);
});

test("status has each service's calls, and the statistics of the process's clients", async (t) => {
  let observed = 0;
  const observer = { serverCall: () => void observed++ };
  const { client, admin, target } = await start(t, { token }, { tag: "canary", observer });
  for (const text of ["a", "b", "c", ""]) await Promise.allSettled([client.service(Shop).get(text)]);
  const { services, clients, ...rest } = await admin.status({}, asOperator);
  assert.deepEqual([rest, observed], [{ id: "a", tag: "canary", state: "serving", inFlight: 0 }, 5]);
  const [shop, bank] = services;
  assert.ok(shop?.p99Ms !== undefined && shop.callsPerSecond > 0);
  assert.equal(shop.errorsPerSecond / shop.callsPerSecond, 0.25);
  assert.deepEqual(bank, { name: Bank.name, state: "serving", callsPerSecond: 0, errorsPerSecond: 0 });
  const own = (clients as ClientStats[]).find((stats) => stats.target.includes(target));
  assert.deepEqual([own?.calls.failed, own?.services?.[0]?.endpoints[0]?.address], [1, target]);
});
