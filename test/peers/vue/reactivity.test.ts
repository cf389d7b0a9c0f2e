// Vue wraps the objects in its state in proxies, through which a method cannot reach private fields.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import {
  any,
  bidi,
  channel,
  createClient,
  createServer,
  memoryReplyStore,
  isRpcError,
  Metadata,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { memory } from "pipit/testing";

const { reactive, ref } = createRequire(join(process.env["VUE"] as string, "package.json"))("vue");

const Text = struct({ text: string });
const Shop = service("example.Shop", {
  echo: unary(Text, Text),
  buy: unary(Text, Text, { idempotency: "once", errors: { soldOut: Text } }),
  list: serverStream(Text, Text),
  watch: serverStream(Text, Text, { subscription: true }),
  chat: bidi(Text, Text),
});
const tea = { text: "tea" };

async function start(t: TestContext) {
  const strict = { except: ["authentication"] } as const;
  const server = createServer({ strict, replyStore: memoryReplyStore(), overloadProtection: false }).handle(Shop, {
    echo: (request) => request,
    buy: (request, context) => Promise.reject(context.error("soldOut", request)),
    list: (request) => [request],
    watch: (request) => [request],
    chat: (requests) => requests,
  });
  const transport = memory();
  await server.listen({ transport });
  const client = createClient({ target: transport.address, transport });
  t.after(() => Promise.all([client.close(), server.close()]));
  const rpc = httpHandler(server);
  const fetchClient = createFetchClient(Shop, {
    url: "https://shop.invalid",
    fetch: (url, init) => rpc.fetch(new Request(url, init)),
  });
  return { client, fetchClient };
}

async function firstOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

const states: Readonly<Record<string, <T extends object>(value: T) => T>> = {
  "ref()": (value) => ref(value).value,
  "reactive()": (value) => reactive(value),
  "a property of reactive()": (value) => reactive({ value }).value,
};

for (const [name, stored] of Object.entries(states)) {
  describe(`in ${name}`, () => {
    test("a client makes calls, and closes", async (t) => {
      const client = stored((await start(t)).client);
      assert.deepEqual(await client.service(Shop).echo(tea), tea);
      assert.deepEqual(await client.call(Shop.methods.echo, tea), tea);
      await client.close();
    });

    test("a service's client, the fetch client, their requests and their errors work", async (t) => {
      const { client, fetchClient } = await start(t);
      for (const shop of [stored(client.service(Shop)), stored(fetchClient)]) {
        assert.deepEqual(await shop.echo(stored(tea), stored({ metadata: new Metadata().append("a", "1") })), tea);
        await assert.rejects(shop.buy(tea), (error: Error) => isRpcError(stored(error), Shop.methods.buy));
      }
    });

    test("streams and subscriptions can be read, also behind an interceptor", async (t) => {
      const { client, fetchClient } = await start(t);
      const intercepted = (await start(t)).client.use((request, next) => next(request));
      for (const shop of [fetchClient, client.service(Shop), intercepted.service(Shop)]) {
        assert.deepEqual(await firstOf(stored(shop.list(tea))), tea);
        assert.deepEqual(await firstOf(stored(shop.watch(tea))), tea);
      }
    });

    test("a channel sends requests", async (t) => {
      const { client } = await start(t);
      const requests = stored(channel<typeof tea>());
      const reply = firstOf(client.service(Shop).chat(requests));
      await requests.send(tea);
      assert.deepEqual(await reply, tea);
    });
  });
}

// Vue also skips an object that has a `Symbol.toStringTag`, but codecs refuse such an object.
test("a message without a schema may still hold a client or a channel", async (t) => {
  const { client } = await start(t);
  const room = { id: 1, client, inbox: channel() };
  assert.deepEqual(any.decode(any.encode(room)), { id: 1, client: {}, inbox: {} });
});
