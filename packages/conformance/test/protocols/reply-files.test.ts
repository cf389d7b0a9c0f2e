// A unary reply can hold files, for each of Pipit's clients, directly or through a gateway. Streams and errors cannot.
import assert from "node:assert/strict";
import { openAsBlob } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { RpcError, serverStream, service, unary } from "pipit";
import { z } from "zod";
import { type Contracts, exportedProto } from "../same-result/contracts.ts";
import { deploy } from "../same-result/deployment.ts";
import { hopsOf, type Route, routeNamed } from "../same-result/routes.ts";
import { comparable, fileRoutes, jpeg } from "../support/files.ts";
import type { Untyped } from "../support/random-schemas.ts";
import { collect } from "../support/outcome.ts";

const Empty = z.object({});
const Anything = z.object({ item: z.unknown() });
const Pages = z.object({ pages: z.array(z.file()) });
const Album = z.object({
  photo: z.file().mime("image/jpeg"),
  pages: z.array(z.file()),
  byName: z.record(z.string(), z.file()),
  cover: z.instanceof(Blob).optional(),
  title: z.string().trim(),
  at: z.date(),
  id: z.bigint(),
});
const Albums = service("files.Albums", {
  get: unary(Empty, Album),
  getWhole: unary(Empty, z.file()),
  getPages: unary(Empty, Pages, { errors: { taken: Anything } }),
  getOnce: unary(Empty, Pages, { idempotency: "once" }),
  convert: unary(Pages, Pages),
  list: serverStream(Empty, Anything),
});
const contracts: Contracts = { proto: { service: Albums, idl: exportedProto(Albums) } } as Untyped;

const timeoutMs = 120_000;
const withKey = { timeoutMs, idempotencyKey: "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60" };
const oddName = '../Grüße "\r\nx-injected: 1\r\n🐦.jpg';

async function start(t: TestContext, route: Route) {
  const deployment = await deploy(route, contracts);
  t.after(() => deployment.close());
  return deployment;
}

/** Returns a file that is read from disk on demand, and a function that deletes it there. */
async function lazyFile(t: TestContext): Promise<{ file: File; remove: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), "pipit-files-"));
  const remove = () => rm(folder, { recursive: true, force: true });
  t.after(remove);
  await writeFile(join(folder, "a"), "on disk");
  return { file: new File([await openAsBlob(join(folder, "a"))], "a.txt"), remove };
}

/** Returns a file whose read ends only with `finish`. */
function slowFile(t: TestContext) {
  const file = jpeg(9);
  const started = Promise.withResolvers<void>();
  const finished = Promise.withResolvers<void>();
  t.mock.method(file, "arrayBuffer", async () => {
    started.resolve();
    await finished.promise;
    return jpeg(9).arrayBuffer();
  });
  return { file, started: started.promise, finish: finished.resolve };
}

for (const route of fileRoutes) {
  const names = hopsOf(route).map(({ name }) => name);
  describe(`files in a reply over ${names.join(", then ")}`, () => {
    const isDatagram = route.name === "UDP";

    test("each file arrives with its name, type and bytes, and no undeclared field does", async (t) => {
      const { api, handlers } = await start(t, route);
      const photo = jpeg(isDatagram ? 1000 : 300_000, oddName);
      const pages = [new File([], ""), photo, new File(["\n\n"], "b.txt"), (await lazyFile(t)).file];
      const album = { photo, pages, byName: { z: jpeg(1) }, title: "Cats", at: new Date(5), id: 7n };
      for (const expected of [album, { ...album, cover: new Blob(["c"], { type: "text/plain" }) }]) {
        handlers.set("get", () => ({ ...expected, title: " Cats ", secret: jpeg(2) }));
        assert.deepEqual(await comparable(await api.get({}, { timeoutMs })), await comparable(expected));
      }
      handlers.set("getWhole", async () => photo);
      assert.deepEqual(await comparable(await api.getWhole({}, { timeoutMs })), await comparable(photo));
      handlers.set("convert", (request) => request);
      for (const message of [{ pages }, { pages: [] }])
        assert.deepEqual(await comparable(await api.convert(message, { timeoutMs })), await comparable(message));
    });

    test("a duplicate gets the stored files, on any protocol, after their source is gone", async (t) => {
      const { api, nativeApi, handlers, stored } = await start(t, route);
      const { file, remove } = await lazyFile(t);
      const reply = { pages: [file, jpeg(9, oddName)] };
      const expected = await comparable(reply);
      const read = t.mock.method(file, "arrayBuffer");
      handlers.set("getOnce", () => reply);
      for (const client of [api, api, nativeApi]) {
        assert.deepEqual(await comparable(await client.getOnce({}, withKey)), expected);
        await remove();
      }
      assert.deepEqual([stored.length, read.mock.callCount()], [1, 1]);
    });

    test("a file that the schema rejects, or one too many, is not read", async (t) => {
      const { api, handlers } = await start(t, route);
      const photo = new File([], "a.html");
      const read = t.mock.method(photo, "arrayBuffer");
      handlers.set("get", () => ({ photo, pages: [], byName: {}, title: "", at: new Date(5), id: 7n }));
      await assert.rejects(api.get({}, { timeoutMs }), { code: "internal" });
      const pages = Array.from({ length: 100 }, (_, i) => new File([String(i)], ""));
      handlers.set("getPages", () => ({ pages: [photo, ...pages] }));
      await assert.rejects(api.getPages({}, { timeoutMs }), { code: "internal" });
      assert.equal(read.mock.callCount(), 0);
      handlers.set("getPages", () => ({ pages }));
      assert.deepEqual(await comparable(await api.getPages({}, { timeoutMs })), await comparable({ pages }));
    });

    test("files above the limit are neither read nor stored", async (t) => {
      const { api, handlers, stored } = await start(t, route);
      const file = new File([new Uint8Array(2_500_000)], "");
      const read = t.mock.method(file, "arrayBuffer");
      for (const name of ["getPages", "getOnce"]) handlers.set(name, () => ({ pages: [file, new File([file], "")] }));
      const message = /Files of 5000000 bytes: at most 4194304 can be sent/;
      await assert.rejects(api.getPages({}, { timeoutMs }), { code: "resource_exhausted", handled: "yes", message });
      await assert.rejects(api.getOnce({}, withKey), { code: "internal" });
      assert.deepEqual([read.mock.callCount(), stored], [0, [Buffer.of()]]);
    });

    test("a file that cannot be read fails the call, whose handler has run", async (t) => {
      const { api, handlers } = await start(t, route);
      const { file, remove } = await lazyFile(t);
      await remove();
      const message = route.back === undefined ? /A file of the reply could not be read, error id/ : /error id/;
      for (const [name, options] of [
        ["getPages", { timeoutMs }],
        ["getOnce", withKey],
      ] as const) {
        handlers.set(name, () => ({ pages: [file] }));
        await assert.rejects(api[name]({}, options), { code: "internal", handled: "yes", message });
      }
    });

    test("a cancellation reaches a call whose file is being read", async (t) => {
      const { api, handlers } = await start(t, route);
      const { file, started, finish } = slowFile(t);
      const aborted = Promise.withResolvers<unknown>();
      handlers.set("getWhole", (_, { signal }) => {
        signal.addEventListener("abort", aborted.resolve);
        return file;
      });
      const controller = new AbortController();
      const call = api.getWhole({}, { timeoutMs, signal: controller.signal });
      await started;
      controller.abort();
      await assert.rejects(call, { code: "cancelled" });
      await aborted.promise;
      finish();
    });

    test("a once call that is cancelled while its file is being read still stores it", async (t) => {
      const { api, handlers } = await start(t, route);
      const { file, started, finish } = slowFile(t);
      const handler = t.mock.fn(() => ({ pages: [file] }));
      handlers.set("getOnce", handler);
      const controller = new AbortController();
      const call = api.getOnce({}, { ...withKey, signal: controller.signal });
      await started;
      controller.abort();
      await assert.rejects(call, { code: "cancelled" });
      finish();
      assert.deepEqual(await comparable(await api.getOnce({}, withKey)), await comparable({ pages: [jpeg(9)] }));
      assert.equal(handler.mock.callCount(), 1);
    });

    test("an error's data and a stream's item cannot hold a file", async (t) => {
      const { api, handlers } = await start(t, route);
      const item = jpeg(1);
      const read = t.mock.method(item, "arrayBuffer");
      handlers.set("getPages", () => {
        throw new RpcError("already_exists", "Taken", { error: "taken", data: { item } });
      });
      await assert.rejects(api.getPages({}, { timeoutMs }), { code: "internal" });
      handlers.set("list", async function* () {
        yield { item };
      });
      if (!isDatagram) assert.equal((await collect(api.list({}))).error?.code, "internal");
      assert.equal(read.mock.callCount(), 0);
    });
  });
}

for (const name of ["Dubbo", "Triple"]) {
  test(`${name} refuses a reply with a file, and does not read it`, async (t) => {
    const { api, handlers } = await start(t, routeNamed(name));
    const file = jpeg(1);
    const read = t.mock.method(file, "arrayBuffer");
    handlers.set("getPages", () => ({ pages: [file] }));
    await assert.rejects(api.getPages({}), { code: "internal" });
    assert.equal(read.mock.callCount(), 0);
  });
}
