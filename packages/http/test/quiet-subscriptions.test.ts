// A subscription, and a forwarded stream under `flushHeaders`, begin their response within five seconds.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { type Context, type Handler, serverStream, service } from "@pipit/core";
import { createServer, forward } from "@pipit/server";
import { virtualClock } from "@pipit/simulation";
import { createLocalClient, httpHandler } from "../src/index.ts";
import { toEnvelope } from "../src/rules/envelope.ts";
import { heartbeatMediaType } from "../src/rules/heartbeats.ts";
import { collect, signal } from "./server/adapters.ts";

const Mail = service("test.Mail", {
  watch: serverStream(string, string, { subscription: true }),
  list: serverStream(string, string),
});

const strict = { except: ["authentication"] } as const;
const page = {
  accept: heartbeatMediaType,
  "pipit-json": "contract",
  "user-agent": "Mozilla/5.0",
  "sec-fetch-site": "same-origin",
};
const thirdParty = {};

function requestOf(method: string, headers: Record<string, string>): Request {
  const body = toEnvelope(0, Buffer.from('""'));
  const init = { method: "POST", body, headers: { "content-type": "application/connect+json", ...headers } };
  return new Request(`http://mail.test/test.Mail/${method}`, init);
}

/** Calls a handler that sets `early` at once, and `late` when it has been quiet for five seconds. */
async function quietCall(
  t: TestContext,
  method: string,
  headers: Record<string, string>,
  early: Record<string, string>,
  late: Record<string, string>,
) {
  const clock = virtualClock();
  const [started, start] = signal();
  const [woken, wake] = signal();
  async function* quiet(_: string, { replyMetadata }: Context): AsyncGenerator<string> {
    replyMetadata.setAll(early);
    start();
    await woken;
    replyMetadata.setAll(late);
    yield "hello";
  }
  const server = createServer({ strict, clock, onError() {} }).handle(Mail, { watch: quiet, list: quiet });
  t.after(() => clock.runUntil(server.close({ graceMs: 0 })));
  const sent = httpHandler(server).fetch(requestOf(method, headers));
  await started;
  await clock.advance(5000);
  const hasBegun = await Promise.race([sent.then(() => true), nextTurn(false)]);
  wake();
  const response = await sent;
  return { hasBegun, headers: response.headers, body: await response.text() };
}

test("a page gets a quiet subscription's cookies in its headers, and later metadata in a heartbeat", async (t) => {
  const { hasBegun, headers, body } = await quietCall(t, "watch", page, { "set-cookie": "id=1" }, { topic: "inbox" });
  assert.deepEqual([hasBegun, headers.get("set-cookie")], [true, "id=1"]);
  assert.match(body, /"topic":\["inbox"\].*"hello"/s);
  assert.doesNotMatch(body, /id=1/);
});

test("a cookie that comes too late for a page fails the subscription, and is not in the body", async (t) => {
  for (const headers of [page, { ...page, "pipit-heartbeat": "1" }, { "pipit-heartbeat": "wait" }]) {
    const { body } = await quietCall(t, "watch", headers, {}, { "set-cookie": "id=1" });
    assert.match(body, /"code":"unavailable".*set-cookie.*too late/);
    assert.doesNotMatch(body, /id=1|hello/);
  }
});

test("a third-party client gets the metadata of the first five seconds, and fails for later metadata", async (t) => {
  const { hasBegun, headers, body } = await quietCall(t, "watch", thirdParty, { topic: "inbox" }, {});
  assert.deepEqual([hasBegun, headers.get("topic")], [true, "inbox"]);
  assert.equal(headers.get("content-type"), "application/connect+json");
  assert.equal(body, '\0\0\0\0\x07"hello"\x02\0\0\0\x02{}');
  const changed = await quietCall(t, "watch", thirdParty, { topic: "inbox" }, { topic: "spam" });
  assert.match(changed.body, /"code":"unavailable".*topic.*too late/);
});

test("a slow stream that is no subscription keeps its late cookie", async (t) => {
  for (const client of [page, thirdParty]) {
    const { hasBegun, headers } = await quietCall(t, "list", client, {}, { "set-cookie": "id=1" });
    assert.deepEqual([hasBegun, headers.get("set-cookie")], [false, "id=1"]);
  }
});

/** A gateway with `flushHeaders`, in virtual time, whose backend answers once `answer` is called. */
async function gateway(
  t: TestContext,
  wrap: (forwarded: Handler<typeof Mail.methods.list>) => typeof forwarded,
  replyMetadata = ["topic"],
) {
  const [started, start] = signal();
  const [answered, answer] = signal();
  async function* list(_: string, context: Context): AsyncGenerator<string> {
    start();
    await answered;
    context.sendMetadata({ topic: "inbox" });
    yield "hello";
  }
  const backendServer = createServer().handle(Mail, { list, watch: list });
  const backend = createClient({ target: `127.0.0.1:${(await backendServer.listen()).port}` });
  const clock = virtualClock();
  const handlers = forward(backend, Mail, { replyMetadata });
  const errors: unknown[] = [];
  const server = createServer({ strict, clock, onError: (error) => errors.push(error) });
  server.handle(Mail, { ...handlers, list: wrap(handlers.list) });
  t.after(async () => {
    await clock.runUntil(server.close({ graceMs: 0 }));
    await Promise.all([backend.close({ graceMs: 0 }), backendServer.close({ graceMs: 0 })]);
  });
  return { rpc: httpHandler(server, { flushHeaders: true }), clock, started, answer, errors };
}

test("a gateway with flushHeaders passes on the headers of its backend, also through a handler of its own", async (t) => {
  for (const isWrapped of [false, true]) {
    const { rpc, answer } = await gateway(t, (list) =>
      isWrapped ? (request, context) => list(request, context) : list,
    );
    answer();
    const topics: unknown[] = [];
    const items = createLocalClient(Mail, rpc).list("", { onMetadata: (got) => void topics.push(got.text("topic")) });
    assert.deepEqual([await collect(items), topics], [["hello"], ["inbox"]]);
  }
});

/** Wraps a forwarding handler in one that runs `before`, and then waits. */
function waitingFirst(before?: (context: Context) => void): Parameters<typeof gateway>[1] {
  return (list) =>
    async function* (request, context) {
      before?.(context);
      await nextTurn();
      yield* list(request, context);
    };
}

test("with flushHeaders, a gateway's handler that waits before it forwards replies, and reports the late header", async (t) => {
  const { rpc, answer, errors } = await gateway(t, waitingFirst());
  answer();
  assert.deepEqual(await collect(createLocalClient(Mail, rpc).list("")), ["hello"]);
  assert.equal(errors.length, 1);
  assert.match(String(errors[0]), /"topic".*flushHeaders.*interceptor/);
});

test("a gateway's handler may wait first if the caller misses no listed header", async (t) => {
  const sendsOwn = waitingFirst((context) => context.sendMetadata({ topic: "own" }));
  for (const { rpc, answer } of [await gateway(t, waitingFirst(), ["other"]), await gateway(t, sendsOwn)]) {
    answer();
    assert.deepEqual(await collect(createLocalClient(Mail, rpc).list("")), ["hello"]);
  }
});

test("a gateway with flushHeaders begins its response without a quiet backend, whose headers follow", async (t) => {
  const { rpc, clock, started, answer } = await gateway(t, (list) => list);
  const sent = rpc.fetch(requestOf("list", page));
  await started;
  await clock.advance(5000);
  const response = await sent;
  answer();
  assert.match(await response.text(), /"topic":\["inbox"\].*"hello"/s);
});
