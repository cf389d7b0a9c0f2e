// A process with a 256 MB heap survives messages that are small on the wire and huge when decoded, on every protocol.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { createClient } from "pipit";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";
import { atClient, emptyRows, manyMessages, transports } from "./small-heap-contract.ts";

const program = await bundled(new URL("./small-heap-server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

const { Store, Streams } = atClient;
const options = { timeoutMs: 120_000 };
/** Empty rows that take 400 MB, and 40 MB: the limit is between 46 and 64 MB, by the version of Node. */
const [tooMany, justFewEnough] = [50_000, 5000];
const tooLarge = /would take more than \d+ MiB of memory when decoded.*--max-old-space-size/;

for (const [name, { create, streams }] of Object.entries(transports)) {
  test(`${name}: a 256 MB heap`, async (t) => {
    const child = spawn(process.execPath, ["--max-old-space-size=256", program.path, name], {
      stdio: ["pipe", "pipe", "ignore"],
    });
    t.after(() => child.kill());
    const port = String((await once(child.stdout, "data"))[0]).trim();
    const connect = () => {
      const client = createClient({ target: `127.0.0.1:${port}`, transport: create() });
      t.after(() => client.close());
      return client;
    };
    const client = connect();
    const store = client.service(Store);

    await t.test("rejects a request that is too large when decoded", async () => {
      await assert.rejects(store.hold(emptyRows(tooMany), options), { code: "resource_exhausted", message: tooLarge });
    });

    await t.test("rejects such a reply", async () => {
      await assert.rejects(store.fetch({ count: tooMany }, options), { code: "resource_exhausted" });
    });

    await t.test("decodes an ordinary message of almost 4 MB", async () => {
      const users = Array.from({ length: 60_000 }, (_, id) => ({
        id,
        name: `Ann Example ${id}`,
        tags: ["customer", "europe"],
      }));
      assert.deepEqual(await store.save({ users }, options), { count: users.length });
    });

    await t.test("runs many calls just under the limit, and serves another client", async () => {
      const calls = Array.from({ length: manyMessages }, () => store.hold(emptyRows(justFewEnough), options));
      await Promise.race(calls);
      assert.deepEqual(await connect().service(Store).hold(emptyRows(10), options), { count: 10 });
      for (const reply of await Promise.all(calls)) assert.deepEqual(reply, { count: justFewEnough });
    });

    if (!streams) return;
    await t.test("queues many unread items just under the limit, as a server and as a client", async () => {
      const items = Array.from({ length: manyMessages }, () => emptyRows(justFewEnough));
      const all = { count: manyMessages * justFewEnough };
      assert.deepEqual(await client.service(Streams).upload(items, options), all);
      assert.deepEqual(await client.service(Streams).fetchSlowly({ count: justFewEnough }, options), all);
    });
  });
}

test("both HTTP clients reject an error, a last envelope and a heartbeat that are too large when decoded", async () => {
  await using caller = await bundled(new URL("./small-heap-errors.ts", import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, ["--max-old-space-size=96", caller.path]);
  const [ofHttp, ofFetch, ...others] = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  assert.equal(others.length, 20);
  for (const { name, message } of [ofHttp, ofFetch, ...others]) assert.match(message, tooLarge, name);
  for (const { name, code } of others) assert.equal(code, "resource_exhausted", name);
  // An error that a client does not read keeps what its status and Retry-After say.
  for (const { code, retryAfterMs } of [ofHttp, ofFetch])
    assert.deepEqual([code, retryAfterMs], ["permission_denied", 7000]);
});
