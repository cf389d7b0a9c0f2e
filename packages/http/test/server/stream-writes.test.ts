import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { channel, type Handler, RpcError } from "@pipit/core";
import { httpHandler } from "../../src/index.ts";
import { collect, createShop, enveloped, envelopesOf, type Shop } from "./adapters.ts";

type Watch = Handler<typeof Shop.methods.watch>;

const items = (count: number): { text: string }[] => Array.from({ length: count }, (_, i) => ({ text: `größe ${i}` }));

/** Starts a stream through node:http. Returns its messages, and the size of each write of the server so far. */
async function start(t: TestContext, watch: Watch): Promise<[AsyncGenerator<unknown>, writes: number[]]> {
  const writes: number[] = [];
  const { node } = httpHandler(createShop(t, { handlers: { watch } }));
  const app = createServer((incoming, response) => {
    const write = response.write.bind(response);
    response.write = (bytes: Uint8Array) => (writes.push(bytes.length), write(bytes));
    node(incoming, response);
  }).listen(0, "127.0.0.1");
  t.after(() => app.close().closeAllConnections());
  await once(app, "listening");
  const { port } = app.address() as AddressInfo;
  const headers = { "content-type": "application/connect+json" };
  const outgoing = request({ host: "127.0.0.1", port, method: "POST", path: "/shop.Shop/watch", headers });
  const [body] = (await once(outgoing.end(enveloped("")), "response")) as [unknown];
  async function* messages(): AsyncGenerator<unknown> {
    for await (const [, message] of envelopesOf({ body } as Response)) yield JSON.parse(String(message));
  }
  return [messages(), writes];
}

test("a burst of items takes few writes of a bounded size, and precedes the stream's error", async (t) => {
  const [messages, writes] = await start(t, async function* () {
    yield* items(3000);
    throw new RpcError("aborted", "Enough");
  });
  const received = await collect(messages);
  assert.match(JSON.stringify(received.pop()), /"code":"aborted"/);
  assert.deepEqual(received, items(3000));
  assert.ok(writes.length < 30, `${writes.length} writes`);
  assert.ok(Math.max(...writes) < 17_000);
});

test("the last items of a burst do not wait for a further item", async (t) => {
  const feed = channel<{ text: string }>();
  const burst = (): void => items(3).forEach((item) => void feed.send(item));
  burst();
  const [messages] = await start(t, () => feed);
  for (let round = 0; round < 2; round++) {
    for (const item of items(3)) assert.deepEqual((await messages.next()).value, item);
    burst();
  }
});
