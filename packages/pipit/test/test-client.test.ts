import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import {
  afterCall,
  createServer,
  databaseReplyStore,
  memoryRegistry,
  memoryReplyStore,
  RpcError,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { fakeClock, testClient } from "pipit/testing";
import { memoryDatabase } from "../../conformance/test/support/memory-database.ts";

const Shop = service("test.Shop", {
  buy: unary(string, string, { idempotency: "once" }),
  list: unary(string, string),
  follow: serverStream(string, string),
});
const quiet = { onError() {} };

test("a partial fake is served with a typed user, validation and a reply store", async () => {
  let runs = 0;
  await using shop = await testClient(
    Shop,
    { buy: (item, { user }) => `${user.name} ${item} ${++runs}` },
    { identify: () => ({ id: 1, name: "Ada" }) },
  );
  for (let i = 0; i < 2; i++) assert.equal(await shop.buy("tea", { idempotencyKey: "cart" }), "Ada tea 1");
  await assert.rejects(shop.list(""), { code: "unimplemented" });
  await assert.rejects(shop.buy(7 as never), { code: "invalid_argument" });
});

test("an unexpected error is the cause of its own call's error, also in a stream", async () => {
  await using shop = await testClient(
    Shop,
    {
      list: (name) => Promise.reject(name === "tea" ? new RpcError("not_found", "No tea") : new TypeError(name)),
      *follow(name) {
        yield name;
        throw new TypeError(name);
      },
    },
    quiet,
  );
  const names = Array.from({ length: 100 }, (_, i) => `bug ${i}`);
  const failureOf = (name: string) => ({ code: "internal", cause: new TypeError(name) });
  await Promise.all(names.map((name) => assert.rejects(shop.list(name), failureOf(name))));
  await assert.rejects(shop.list("tea"), (error: RpcError) => error.code === "not_found" && error.cause === undefined);
  const stream = shop.follow("late");
  await stream.next();
  await assert.rejects(stream.next(), failureOf("late"));
});

test("the causes of nested test clients form a chain", async () => {
  const bug = new Error("no such column");
  await using inner = await testClient(Shop, { list: () => Promise.reject(bug) }, quiet);
  await using outer = await testClient(Shop, { list: (name) => inner.list(name) }, quiet);
  await assert.rejects(outer.list(""), ({ cause }: Error) => (cause as Error).cause === bug);
});

test("a handler that needs its store's transaction fails with the reason", async () => {
  const store = databaseReplyStore(memoryDatabase());
  await using shop = await testClient(
    Shop,
    { buy: (_, context) => JSON.stringify(store.transactionOf(context)) },
    quiet,
  );
  await assert.rejects(shop.buy("tea"), ({ cause }: Error) => /its server must use this store/.test(String(cause)));
});

test("disposal closes the client and its server, and waits for afterCall", async () => {
  const done: string[] = [];
  const shop = await testClient(Shop, {
    list(name, context) {
      afterCall(context, () => new Promise(setImmediate).then(() => void done.push(name)));
      return name;
    },
  });
  await shop.list("tea");
  await shop[Symbol.asyncDispose]();
  assert.deepEqual(done, ["tea"]);
  await assert.rejects(shop.list(""), /closed/);
});

test("the clock and the limits apply to both sides, and disposal moves the clock itself", async () => {
  const clock = fakeClock();
  const large = "x".repeat(5e6);
  await using shop = await testClient(
    Shop,
    { list: () => large, buy: () => new Promise<string>(() => {}) },
    { clock, limits: { maxMessageBytes: 6e6 } },
  );
  assert.equal((await clock.runUntil(shop.list(""))).length, large.length);
  await clock.runUntil(assert.rejects(shop.buy("", { timeoutMs: 300_000 }), { code: "deadline_exceeded" }));
});

test("disposal does not wait for a handler that never ends", async () => {
  const shop = await testClient(Shop, { buy: () => new Promise<string>(() => {}), list: (name) => name });
  const stuck = assert.rejects(shop.buy(""));
  await shop.list("");
  await shop[Symbol.asyncDispose]();
  await stuck;
});

test("a server of the test stays open, and takes no options", async () => {
  await using server = createServer({ replyStore: memoryReplyStore() }).handle(Shop, {
    buy: (item) => item,
    list: (name) => name,
    follow: () => [],
  });
  for (let i = 0; i < 2; i++) {
    await using shop = await testClient(Shop, server);
    assert.equal(await shop.list("tea"), "tea");
  }
  await assert.rejects(testClient(Shop, server as never, {}), /no options with a server/);
});

test("a contract may have methods with the names of a server's", async () => {
  const Radio = service("test.Radio", { listen: unary(string, string), drain: unary(string, string) });
  const handlers = { listen: () => "music", drain: () => "" };
  for (const served of [handlers, createServer().handle(Radio, handlers)]) {
    await using radio = await testClient(Radio, served as typeof handlers);
    assert.equal(await radio.listen(""), "music");
  }
});

test("wrong arguments are refused", async () => {
  await assert.rejects(testClient({} as never, {}), /Contract: expected/);
  await assert.rejects(testClient(Shop, undefined as never), /expected an object/);
  await assert.rejects(testClient(Shop, { lits: () => "" } as never), /"lits" is not a method/);
  await assert.rejects(testClient(Shop, {}, { observer: {} } as never), /no option observer/);
});

test("a client that is left open keeps no process alive", async () => {
  const program = `
    import { service, string, unary } from "pipit";
    import { testClient } from "pipit/testing";
    const Echo = service("test.Echo", { say: unary(string, string, { idempotency: "once" }) });
    console.log(await (await testClient(Echo, { say: (text) => text })).say("done"));`;
  const flags = ["--conditions=pipit-source", "--import", "tsx", "--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { timeout: 120_000 });
  assert.equal(stdout, "done\n");
});

test("a test client adds no instance to its server's registry", async (t) => {
  const registry = memoryRegistry();
  const register = t.mock.method(registry, "register");
  await using server = createServer({ registry }).handle(Shop, { list: (text: string) => text } as never);
  await using shop = await testClient(Shop, server);
  assert.equal(await shop.list("tea"), "tea");
  assert.equal(register.mock.callCount(), 0);
  await server.listen({ host: "127.0.0.1" });
  assert.equal(register.mock.callCount(), 1);
});
