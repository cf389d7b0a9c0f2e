// A single request can hold files, from each of Pipit's clients, directly or through a gateway.
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { clientStream, issuesOf, type RpcError, serverStream, service, unary } from "pipit";
import { z } from "zod";
import { type Contracts, exportedProto } from "../same-result/contracts.ts";
import { deploy } from "../same-result/deployment.ts";
import { hopsOf, type Route, routeNamed } from "../same-result/routes.ts";
import type { Untyped } from "../support/random-schemas.ts";
import { comparable, everyByte, fileRoutes, jpeg } from "../support/files.ts";

const Upload = z.object({
  photo: z.file().mime("image/jpeg"),
  pages: z.array(z.file()),
  byName: z.record(z.string(), z.file()),
  cover: z.instanceof(Blob).optional(),
  at: z.date(),
  id: z.bigint(),
});
const Pages = z.object({ pages: z.array(z.file()) });
const Count = z.object({ count: z.number() });
const maxRequestBytes = 6_000_000;

/** The methods that can be exported to a `.proto`. */
const exportable = {
  add: unary(Upload, Count, { idempotency: "idempotent" }),
  addPages: unary(Pages, Count),
  addOnce: unary(Pages, Count, { idempotency: "once" }),
  addWhole: unary(z.file(), Count),
  addTitled: unary(z.object({ photo: z.file(), title: z.string().transform((title) => `${title}!`) }), Count),
  lines: serverStream(Pages, z.string()),
  collect: clientStream(z.object({ item: z.unknown() }), Count),
};
const large = { addLarge: unary(Pages, Count, { maxRequestBytes }) };

function contractsFor(route: Route): Contracts {
  const hasOwnLimits = !hopsOf(route).some(({ name, encoding }) => name === "UDP" || encoding === "hessian");
  const contract = service("files.Album", { ...exportable, ...(hasOwnLimits && large) });
  return { proto: { service: contract, idl: exportedProto(contract) } } as Untyped;
}

const timeoutMs = 120_000;

async function start(t: TestContext, route: Route) {
  const deployment = await deploy(route, contractsFor(route));
  t.after(() => deployment.close());
  const received: unknown[] = [];
  for (const name of ["add", "addPages", "addOnce", "addWhole", "addTitled", "addLarge"])
    deployment.handlers.set(name, (request) => ({ count: received.push(request) }));
  return { ...deployment, received };
}

for (const route of fileRoutes) {
  const hops = hopsOf(route);
  describe(`files over ${hops.map(({ name }) => name).join(", then ")}`, () => {
    const isDatagram = route.name === "UDP";
    const usesFetch = typeof route.client === "string";

    test("each file arrives with its name, type and bytes, on a new connection and on an open one", async (t) => {
      const { api, received } = await start(t, route);
      const photo = jpeg(isDatagram ? 1000 : 300_000, '../Grüße "\n🐦.jpg');
      const pages = [new File([], ""), photo, new File(["\n\n"], "b.txt")];
      const cover = new Blob(["c"], { type: "text/plain" });
      const upload = { photo, pages, byName: { z: jpeg(1) }, cover, at: new Date(5), id: 7n };
      await api.add(upload, { timeoutMs });
      await api.add(upload, { timeoutMs });
      await api.addWhole(photo, { timeoutMs });
      assert.deepEqual(await comparable(received), await comparable([upload, upload, photo]));
    });

    test("a request is sent as it was when the call began", async (t) => {
      const { api, received } = await start(t, route);
      const upload = { photo: jpeg(1), pages: [jpeg(2)], byName: {}, at: new Date(5), id: 7n };
      const expected = await comparable(upload);
      const call = api.add(upload, { timeoutMs });
      Object.assign(upload, { photo: jpeg(3) }).pages.pop();
      upload.at.setTime(6);
      await call;
      assert.deepEqual(await comparable(received[0]), expected);
    });

    test("an idempotency key covers the name, type and bytes of a file", async (t) => {
      const { api, nativeApi, received } = await start(t, route);
      const options = { timeoutMs, idempotencyKey: "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60" };
      for (const client of [api, api, nativeApi])
        assert.deepEqual(await client.addOnce({ pages: [jpeg(9)] }, options), { count: 1 });
      const otherBytes = new File([new Uint8Array(9)], "cat.jpg", { type: "image/jpeg" });
      for (const other of [jpeg(9, "dog.jpg"), new File([everyByte(9)], "cat.jpg"), otherBytes])
        await assert.rejects(api.addOnce({ pages: [other] }, options), { code: "invalid_argument" });
      assert.equal(received.length, 1);
    });

    test("the schema checks a file", async (t) => {
      const { api } = await start(t, route);
      const upload = { photo: new File([], "a.html"), pages: [], byName: {}, at: new Date(5), id: 7n };
      await assert.rejects(api.add(upload, { timeoutMs }), (error: RpcError) => {
        assert.deepEqual([error.code, issuesOf(error)[0]?.path], ["invalid_argument", ["photo"]]);
        return true;
      });
    });

    if (route.back === undefined) {
      test("only the server runs the schema of a request with a file", async (t) => {
        const { api, received } = await start(t, route);
        await api.addTitled({ photo: jpeg(1), title: "Cat" }, { timeoutMs });
        assert.equal((received[0] as { title: string }).title, "Cat!");
      });
    }

    test("a request may have 100 files, and no more", async (t) => {
      const { api, received } = await start(t, route);
      const pages = Array.from({ length: 100 }, (_, i) => new File([String(i)], ""));
      const tooMany = { code: "invalid_argument", message: /at most 100 files/ };
      await assert.rejects(api.addPages({ pages: [...pages, jpeg(0)] }, { timeoutMs }), tooMany);
      // The client reads this file once, and leaves it to the server to count.
      await assert.rejects(api.addPages({ pages: Array(101).fill(pages[0]) }, { timeoutMs }), tooMany);
      await api.addPages({ pages }, { timeoutMs });
      assert.deepEqual(await comparable(received), await comparable([{ pages }]));
    });

    test("files above the limit are not read", async (t) => {
      const { api } = await start(t, route);
      const file = new File([new Uint8Array(2_500_000)], "");
      const read = t.mock.method(file, "arrayBuffer");
      const pages = [file, new File([file], "")];
      await assert.rejects(api.addPages({ pages }), { code: "resource_exhausted", handled: "no" });
      assert.equal(read.mock.callCount(), 0);
    });

    if (isDatagram) return;

    test("maxRequestBytes allows larger files", async (t) => {
      const { api, received } = await start(t, route);
      // ProtoJSON has base64, which counts towards the limit.
      const pages = [new File([new Uint8Array(4_400_000)], "scan.tiff")];
      await api.addLarge({ pages }, { timeoutMs });
      assert.deepEqual(await comparable(received), await comparable([{ pages }]));
      const tooLarge = [new File([new Uint8Array(maxRequestBytes + 1)], "")];
      await assert.rejects(api.addLarge({ pages: tooLarge }), { code: "resource_exhausted", handled: "no" });
    });

    test("the request of a server stream can hold a file", async (t) => {
      const { api, handlers } = await start(t, route);
      handlers.set("lines", async function* ({ pages: [csv] }) {
        yield* (await csv.text()).split("\n");
      });
      const lines: string[] = [];
      for await (const line of api.lines({ pages: [new File(["a,1\nb,2"], "rows.csv")] })) lines.push(line);
      assert.deepEqual(lines, ["a,1", "b,2"]);
    });

    if (usesFetch) return;

    test("a file that cannot be read fails the call unsent", async (t) => {
      const { api, received } = await start(t, route);
      const file = jpeg(1);
      t.mock.method(file, "arrayBuffer", () => Promise.reject(new Error("The file has changed")));
      await assert.rejects(api.addPages({ pages: [file] }), { code: "invalid_argument", handled: "no" });
      assert.deepEqual(received, []);
    });

    if (route.back?.client === "fetch") return;

    test("the item of a stream cannot hold a file", async (t) => {
      const { api, handlers } = await start(t, route);
      handlers.set("collect", async (items) => {
        for await (const _ of items) assert.fail();
      });
      await assert.rejects(api.collect([{ item: jpeg(1) }], { timeoutMs }), { code: "invalid_argument" });
    });
  });
}

for (const name of ["gRPC", "Connect"]) {
  test(`${name} reads the getters of a request's class beside a file, as it does without one`, async (t) => {
    const { api, received } = await start(t, routeNamed(name));
    class Form {
      readonly photo = jpeg(1);
      readonly at = new Date(5);
      get id(): bigint {
        return 7n;
      }
    }
    await api.add(new Form(), { timeoutMs });
    assert.equal((received[0] as Form).id, 7n);
  });
}

for (const name of ["Dubbo", "Triple"]) {
  test(`${name} refuses a file unsent`, async (t) => {
    const { api } = await start(t, routeNamed(name));
    await assert.rejects(api.addPages({ pages: [jpeg(1)] }), { code: "invalid_argument", handled: "no" });
  });
}
