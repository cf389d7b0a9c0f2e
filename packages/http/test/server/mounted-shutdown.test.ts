// The graceful shutdown of a mounted handler, in virtual time.
// test/peers/proxies/extended/rolling-restart.test.ts tries it behind real proxies.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { channel, type Listener } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createFetchClient } from "../../src/client.ts";
import { httpHandler } from "../../src/index.ts";
import { collect, createShop, json, Shop } from "./adapters.ts";

const viaProxy = { "pipit-json": "contract" };
const direct = { ...viaProxy, connection: "keep-alive" };
const thirdParty = {};

function mount(t: TestContext) {
  const clock = virtualClock();
  const read = ({ text }: { text: string }) =>
    new Promise<{ text: string }>((resolve) => clock.after(Number(text), () => resolve({ text })));
  const server = createShop(t, { server: { clock }, handlers: { read, watch: () => channel() } });
  const { fetch } = httpHandler(server);
  const post = (method: string, headers: object, text: string): Promise<Response> => {
    const init = { method: "POST", body: json(text), headers: { "content-type": "application/json", ...headers } };
    return fetch(new Request(`http://shop.test/shop.Shop/${method}`, init));
  };
  /** Starts a call whose handler takes `durationMs`. Its result is the status, and the mark of a shutdown refusal. */
  const start = async (headers: object, durationMs = 0): Promise<{ result: Promise<string> }> => {
    const started = server.stats().calls.started;
    let isDone = false;
    const result = post("read", headers, String(durationMs)).then((response) => {
      isDone = true;
      return `${response.status}${response.headers.has("pipit-draining") ? " draining" : ""}`;
    });
    // oxlint-disable-next-line no-unmodified-loop-condition -- set by the response
    while (!isDone && server.stats().calls.started === started) await new Promise(setImmediate);
    return { result };
  };
  const call = async (headers: object): Promise<string> => clock.runUntil((await start(headers)).result);
  const client = createFetchClient(Shop, {
    url: "http://shop.test",
    fetch: (url, init) => fetch(new Request(url, init)),
  });
  return { clock, server, post, start, call, client };
}

test("while a stream is open, every client is served, and calls at the end of the grace period complete", async (t) => {
  const { clock, server, start, call, client } = mount(t);
  const stream = assert.rejects(collect(client.watch({ text: "" })), { code: "unavailable" });
  while (server.stats().inFlight === 0) await new Promise(setImmediate);
  const closed = server.close({ graceMs: 10_000 });
  await clock.advance(9900);
  for (const headers of [viaProxy, direct, thirdParty]) assert.equal(await call(headers), "200");
  const [quick, slow] = [await start(viaProxy, 500), await start(viaProxy, 60_000)];
  await clock.advance(200);
  assert.deepEqual([await call(viaProxy), await call(thirdParty)], ["503 draining", "503"]);
  await clock.runUntil(closed, { withinMs: 1000 });
  assert.deepEqual([await quick.result, await slow.result], ["200", "503"]);
  await stream;
});

test("steady calls of Pipit's clients are served until the earlier calls end, and do not delay the close", async (t) => {
  const { clock, server, start, call } = mount(t);
  const earlier = await start(viaProxy, 3000);
  const closed = server.close();
  await clock.advance(2900);
  assert.deepEqual([await call(viaProxy), await call(direct)], ["200", "503 draining"]);
  const late = await start(viaProxy, 500);
  await clock.advance(200);
  assert.deepEqual([await call(viaProxy), await call(thirdParty)], ["503 draining", "200"]);
  await clock.runUntil(closed, { withinMs: 500 });
  assert.deepEqual([await earlier.result, await late.result], ["200", "200"]);
  assert.equal(await call(thirdParty), "503");
});

test("calls are served while the server waits for another listener", async (t) => {
  const { clock, server, call } = mount(t);
  const drain = (): Promise<void> => new Promise((resolve) => clock.after(5000, resolve));
  server.attach((): Listener => ({ address: "", host: "", port: 0, connections: 0, drain, destroy() {} }));
  const drained = server.drain();
  await clock.advance(1000);
  assert.equal(await call(viaProxy), "200");
  await clock.runUntil(drained);
  assert.equal(await call(viaProxy), "503 draining");
  await clock.runUntil(server.close());
});

test("the fetch client repeats a stream that a closed server refused, at the next server", async (t) => {
  const [closed, open] = [createShop(t), createShop(t)];
  const handlers = [httpHandler(closed), httpHandler(open)];
  await closed.close();
  const fetch = (url: string, init: RequestInit) => handlers.shift()?.fetch(new Request(url, init)) ?? assert.fail();
  const items = createFetchClient(Shop, { url: "http://shop.test", fetch }).watch({ text: "a" });
  assert.equal((await collect(items)).length, 2);
});
