// Tests the bundled app against a real server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { createServer, memoryReplyStore } from "pipit";
import { http } from "pipit/http";
import { Album } from "./contract.mjs";
import { launchApp } from "./device.mjs";

const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const picked = { uri: `data:;base64,${everyByte.toString("base64")}`, name: "été.jpg", type: "image/jpeg" };

test("a call keeps text, dates and bigints", async (t) => {
  const app = await start(t, { echo: (note) => note });
  assert.deepEqual(structuredClone(await app.echo("é🐦")), { text: "é🐦", at: new Date(5), views: 2n ** 64n });
});

test("an invalid request fails with the server's error", async (t) => {
  const app = await start(t, {});
  await assert.rejects(app.echo(""), { code: "invalid_argument", message: /\$\.text/ });
});

test("headers and metadata reach the handler", async (t) => {
  const whoAmI = (_, { metadata }) => `${metadata.get("authorization")} of ${metadata.get("tenant")}`;
  const app = await start(t, { whoAmI });
  assert.equal(await app.whoAmI(), "Bearer ada of acme");
});

test("a call times out", async (t) => {
  const app = await start(t, { hang: async (_, { signal }) => void (await once(signal, "abort")) });
  await assert.rejects(app.hang(50).reply, { code: "deadline_exceeded" });
});

test("a cancellation reaches the handler", async (t) => {
  let aborted = Promise.resolve("not called");
  const app = await start(t, {
    async hang(_, { signal }) {
      aborted = once(signal, "abort").then(() => signal.reason.code);
      call.cancel();
      await aborted;
    },
  });
  const call = app.hang(600_000);
  await assert.rejects(call.reply, { code: "cancelled" });
  assert.equal(await aborted, "cancelled");
});

test("a once call needs a key, or react-native-get-random-values", async (t) => {
  let orders = 0;
  const app = await start(t, { order: () => ++orders });
  await assert.rejects(app.order(), { code: "invalid_argument" });
  assert.deepEqual([await app.order("cart-1"), await app.order("cart-1")], [1, 1]);
  app.importRandomValues();
  assert.deepEqual([await app.order(), await app.order()], [2, 3]);
});

test("a photo arrives with its name, type and bytes", async (t) => {
  let received;
  const app = await start(t, {
    async upload({ caption, photo }) {
      received = [caption, photo.name, photo.type, Buffer.from(await photo.arrayBuffer())];
    },
  });
  await app.upload("🐦\n", picked);
  assert.deepEqual(received, ["🐦\n", picked.name, picked.type, everyByte]);
});

test("a streaming method refuses a file", async (t) => {
  const app = await start(t, {});
  await assert.rejects(app.scan(picked), { code: "invalid_argument", message: /Creating blobs/ });
});

test("a stream that ends delivers all its items", async (t) => {
  const app = await start(t, {
    async *count(last) {
      for (let n = 1; n <= last; n++) yield n;
    },
  });
  assert.deepEqual([...(await app.count(3))], [1, 2, 3]);
});

/** Starts a server with these handlers, and an app that calls it. */
async function start(t, handlers) {
  const unexpected = Object.keys(Album.methods).map((name) => [name, () => assert.fail(`${name} was called`)]);
  const server = createServer({ replyStore: memoryReplyStore(), identify: () => "ada" });
  server.handle(Album, { ...Object.fromEntries(unexpected), ...handlers });
  t.after(() => server.close());
  const { port } = await server.listen({ host: "127.0.0.1", transport: http() });
  return launchApp(`http://127.0.0.1:${port}`);
}
