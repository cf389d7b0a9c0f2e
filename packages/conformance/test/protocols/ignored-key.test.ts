// An idempotency key has no effect on a method that may not repeat. Pipit's clients refuse it. The server accepts it from
// callers with another policy, and warns.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createTransport } from "@pipit/protocol";
import { memoryTransport } from "@pipit/simulation";
import { udp } from "@pipit/transport-udp";
import {
  clientStream,
  type Context,
  createClient,
  createServer,
  memoryReplyStore,
  oneway,
  RpcError,
  serverStream,
  service,
  string,
  struct,
  type Transport,
  unary,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { collect, deferred, failure } from "../support/outcome.ts";
import { protocols, thriftOverHttp } from "../support/protocols.ts";

const Text = struct({ text: string });
const tea = { text: "tea" };
const keyed = { idempotencyKey: "order-7-of-a-user-who-has-not-logged-in" };

/** A method is warned of once per process, so each test has a contract of its own. */
function newContract() {
  return service("keys.Shop", {
    charge: unary(Text, Text),
    refund: unary(Text, Text),
    deduplicate: unary(Text, Text),
    buy: unary(Text, Text, { idempotency: "once" }),
    get: unary(Text, Text, { idempotency: "safe" }),
    put: unary(Text, Text, { idempotency: "idempotent" }),
    upload: clientStream(Text, Text),
    download: serverStream(Text, Text),
    note: oneway(Text),
  });
}

async function setUp(t: TestContext, transport: Transport = createTransport(memoryTransport())) {
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  const contract = newContract();
  const noted = deferred();
  const echo = (request: typeof tea) => request;
  const server = createServer({ replyStore: memoryReplyStore() }).handle(contract, {
    charge: echo,
    refund: async (request) => request,
    async deduplicate({ text }, context: Context) {
      await Promise.resolve();
      if (text === "invalid") throw new RpcError("invalid_argument", "No such item");
      return { text: text === "free" ? "" : (context.idempotencyKey ?? "") };
    },
    buy: echo,
    get: echo,
    put: echo,
    upload: () => tea,
    async *download(request) {
      yield request;
    },
    note: () => noted.resolve(),
  });
  const { host, port } = await server.listen({ transport });
  const client = createClient({ target: `${host}:${port}`, transport });
  t.after(() => Promise.all([client.close(), server.close()]));
  const warnings = () => emitWarning.mock.calls.map(({ arguments: [text] }) => String(text));
  const shop = client.service(contract, { idempotency: "idempotent" });
  return { contract, server, port, client, shop, noted: noted.promise, warnings };
}

function warningOf(method: string, remedy: string): string {
  const problem = "has an idempotency key, but the method is not once, so its duplicates run again";
  return `A call of keys.Shop/${method} ${problem}. ${remedy}`;
}

const declare = 'Declare idempotency: "once" in the contract, or "safe" or "idempotent" if it may repeat';
const all = { ...protocols, thriftOverHttp, udp: { transport: () => udp(), cannot: [] } };

for (const [name, { transport, cannot }] of Object.entries(all)) {
  if (cannot.some((promise) => promise === "keys")) continue;

  test(`a key on a plain method is warned of once per method [${name}]`, async (t) => {
    const { shop, warnings } = await setUp(t, transport(memoryTransport()));
    for (const call of [shop.charge, shop.charge, shop.refund]) assert.deepEqual(await call(tea, keyed), tea);
    assert.deepEqual(warnings(), [warningOf("charge", declare), warningOf("refund", declare)]);
  });

  test(`calls without a key, methods that declare idempotency, and handlers that read the key get no warning [${name}]`, async (t) => {
    const { shop, warnings } = await setUp(t, transport(memoryTransport()));
    for (const call of [shop.buy, shop.buy, shop.get, shop.put]) await call(tea, keyed);
    for (const call of [shop.charge, shop.buy]) await call(tea);
    assert.deepEqual(await shop.deduplicate(tea, keyed), { text: keyed.idempotencyKey });
    assert.deepEqual(warnings(), []);
  });
}

test("a handler that reads the key need not do so in a call that fails, or in every later call", async (t) => {
  const { shop, warnings } = await setUp(t);
  assert.equal((await failure(shop.deduplicate({ text: "invalid" }, keyed))).code, "invalid_argument");
  await shop.deduplicate(tea, keyed);
  await shop.deduplicate({ text: "free" }, keyed);
  assert.deepEqual(warnings(), []);
});

test("a call that an interceptor answers without the handler gets no warning", async (t) => {
  const { server, shop, warnings } = await setUp(t);
  server.use(async ({ metadata }) => ({ streaming: false, message: tea, metadata, trailers: metadata }));
  assert.deepEqual(await shop.deduplicate(tea, keyed), tea);
  assert.deepEqual(warnings(), []);
});

test("the warning for a stream or a one-way method does not advise once", async (t) => {
  const { shop, noted, warnings } = await setUp(t);
  await shop.upload([tea], keyed);
  await collect(shop.download(tea, keyed));
  await shop.note(tea, keyed);
  await noted;
  const expected = ["upload", "download", "note"].map((name) => warningOf(name, "Only a unary method can be once"));
  assert.deepEqual(warnings(), expected);
});

test("both clients refuse a key if their contract says none, and send nothing", async (t) => {
  const { contract, client, server, port } = await setUp(t, http());
  const refusal = { name: "TypeError", message: /^Option idempotencyKey: \w+ would run again for the same key/ };
  const full = client.service(contract);
  const shops = [full, createFetchClient(contract, { url: `http://127.0.0.1:${port}` })];
  await assert.rejects(async () => full.upload([tea], keyed), refusal);
  await assert.rejects(async () => client.service(contract, keyed).charge(tea), refusal);
  for (const shop of shops) {
    await assert.rejects(async () => shop.charge(tea, keyed), refusal);
    await assert.rejects(async () => shop.note(tea, keyed), refusal);
    await assert.rejects(async () => shop.download(tea, keyed).next(), refusal);
  }
  assert.equal(server.stats().calls.started, 0);
  for (const shop of shops) {
    for (const call of [shop.buy, shop.get, shop.put]) await call(tea, keyed);
    for (const idempotencyKey of [undefined, null as never]) await shop.charge(tea, { idempotencyKey });
  }
});

test("a caller that sets pipit-key for a plain method is warned of", async (t) => {
  const { port, warnings } = await setUp(t, http());
  const url = `http://127.0.0.1:${port}`;
  const headers = { "content-type": "application/json", "pipit-key": keyed.idempotencyKey };
  const response = await fetch(`${url}/keys.Shop/charge`, { method: "POST", headers, body: JSON.stringify(tea) });
  assert.deepEqual(await response.json(), tea);
  assert.deepEqual(warnings(), [warningOf("charge", declare)]);
});
