import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { channel, type Context, type Handler, RpcError } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { httpHandler } from "../../src/index.ts";
import { createShop, describeAdapters, enveloped, messagesOf, type Shop, signal, streamOf } from "./adapters.ts";

type Text = { text: string };
type Watch = Handler<typeof Shop.methods.watch>;

const http = { flushHeaders: true };
const call = streamOf(enveloped(""));
const request = (): Request =>
  new Request("http://shop.test/shop.Shop/watch", { method: "POST", ...call } as RequestInit);
const setCookie = ({ replyMetadata }: Context): unknown => replyMetadata.set("set-cookie", "seen=1");

async function* generator(item: Text, context: Context): AsyncGenerator<Text> {
  setCookie(context);
  await once(context.signal, "abort");
  yield item;
}

/** Each sets a cookie, and then waits until it is cancelled. Async functions work, although the types omit them. */
const quiet = {
  "a generator": generator,
  "a channel": (_, context) => (setCookie(context), channel()),
  "an async function that returns a generator": async (item, context) => generator(item, context),
  "an async function that waits": async (_, context) => (setCookie(context), await once(context.signal, "abort"), []),
} satisfies Record<string, (item: Text, context: Context) => unknown> as unknown as Record<string, Watch>;

describeAdapters((start) => {
  for (const [kind, watch] of Object.entries(quiet)) {
    test(`flushHeaders sends the cookies of slow interceptors and of ${kind} before any item`, async (t) => {
      const { server, send } = await start(t, { http, handlers: { watch } });
      assert.equal((await send("watch", call)).headers.get("set-cookie"), "seen=1");
      server.use(async (passed, next) => {
        await nextTurn();
        const reply = await next(passed);
        await nextTurn();
        reply.metadata.set("after", "1");
        return reply;
      });
      const { headers } = await send("watch", call);
      assert.deepEqual([headers.get("set-cookie"), headers.has("after")], ["seen=1", !kind.endsWith("waits")]);
    });
  }

  test("with flushHeaders, the error for a stream's late cookie names the option", async (t) => {
    const [logged, onError] = signal<unknown>();
    const echo = async (item: Text, context: Context): Promise<Text> => (await nextTurn(), setCookie(context), item);
    async function* watch(item: Text, context: Context): AsyncGenerator<Text> {
      yield echo(item, context);
    }
    const { send } = await start(t, { http, server: { onError }, handlers: { echo, watch } });
    assert.match(JSON.stringify(await messagesOf(send("watch", call))), /"code":"internal"/);
    assert.match(String(await logged), /set-cookie.*flushHeaders/);
    assert.equal((await send("echo")).headers.get("set-cookie"), "seen=1");
  });

  test("headers that cannot be flushed fail the call, and end its handler", async (t) => {
    const watch: Watch = (_, { replyMetadata }) => (replyMetadata.set("name", "é"), channel());
    const { server, send } = await start(t, { http, server: { onError() {} }, handlers: { watch } });
    assert.match(JSON.stringify(await messagesOf(send("watch", call))), /cannot be sent over HTTP/);
    await nextTurn();
    assert.equal(server.stats().inFlight, 0);
  });
});

for (const [kind, watch] of Object.entries(quiet)) {
  test(`with flushHeaders, cancelling the response ends ${kind}`, async (t) => {
    const server = createShop(t, { handlers: { watch } });
    const response = await httpHandler(server, http).fetch(request());
    assert.equal(server.stats().inFlight, 1);
    await response.body?.cancel();
    await nextTurn();
    assert.equal(server.stats().inFlight, 0);
  });
}

test("flushHeaders sends nothing until the guards have decided", async (t) => {
  const [decided, decide] = signal();
  const server = createShop(t).use(() => decided.then(() => Promise.reject(new RpcError("permission_denied", "No"))));
  const response = httpHandler(server, http).fetch(request());
  assert.equal(await Promise.race([response, nextTurn("pending")]), "pending");
  decide();
  assert.match(JSON.stringify(await messagesOf(response)), /permission_denied/);
});

test("a fetch handler warns once about streams without headers, and not about healthy ones", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  async function warningsAfter(ms: number, watch: Watch, options = {}): Promise<number> {
    const clock = virtualClock();
    const server = createShop({ after() {} }, { server: { clock }, handlers: { watch } });
    const rpc = httpHandler(server, options);
    for (let i = 0; i < 3; i++) void rpc.fetch(request());
    await nextTurn();
    await clock.advance(ms);
    await clock.runUntil(server.close({ graceMs: 0 }));
    await clock.advance(120_000);
    return mock.callCount();
  }
  assert.equal(await warningsAfter(59_000, generator), 0);
  assert.equal(await warningsAfter(120_000, generator, http), 0);
  assert.equal(await warningsAfter(120_000, (_, { sendMetadata }) => (sendMetadata(), channel())), 0);
  assert.equal(await warningsAfter(120_000, generator), 1);
  assert.match(String(mock.calls[0]?.arguments[0]), /shop\.Shop\/watch.*flushHeaders: true/);
});
