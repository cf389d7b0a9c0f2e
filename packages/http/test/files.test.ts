import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { any, string, struct } from "@pipit/codec";
import { issuesOf, type RpcError, serverStream, service, unary } from "@pipit/core";
import { createServer, memoryReplyStore, type ServerOptions } from "@pipit/server";
import * as z from "zod";
import { createFetchClient } from "../src/client.ts";
import { createLocalClient, http, httpHandler } from "../src/index.ts";

const Upload = z.object({ photo: z.file().max(4_000_000).mime("image/jpeg"), at: z.date().optional() });
const Album = service("files.Album", {
  add: unary(Upload, z.object({ text: z.string(), at: z.date().optional() })),
  addAll: unary<{ files: Blob[]; byName?: Map<string, File> }, string[]>(),
  addOnce: unary(z.instanceof(File), z.number(), { idempotency: "once" }),
  attach: unary(z.object({ id: z.bigint(), file: z.file() }), z.number(), { idempotency: "once" }),
  scan: unary<{ id: number | bigint; front: File; back: File }, number>({ idempotency: "once" }),
  inCodec: unary(struct({ file: any }), string),
  lines: serverStream<{ csv: File }, string>(),
  echo: unary<unknown, unknown>(),
});
const timeoutMs = 120_000;
const everyByte = (size: number): Uint8Array<ArrayBuffer> => new Uint8Array(size).map((_, i) => i);
const jpeg = (size: number, name = "cat.jpg"): File => new File([everyByte(size)], name, { type: "image/jpeg" });

async function describe(file: Blob): Promise<string> {
  const digest = createHash("sha256").update(new Uint8Array(await file.arrayBuffer()));
  return JSON.stringify([file instanceof File && file.name, file.type, digest.digest("hex")]);
}

async function start(t: TestContext, options: ServerOptions = {}) {
  let runs = 0;
  const strict = { except: ["authentication", "schemas"] } as const;
  const server = createServer({ strict, replyStore: memoryReplyStore(), ...options }).handle(Album, {
    add: async ({ photo, at }) => ({ text: await describe(photo), at }),
    addAll: ({ files, byName }) => Promise.all([...files, ...(byName?.values() ?? [])].map(describe)),
    addOnce: () => ++runs,
    attach: () => ++runs,
    scan: () => ++runs,
    inCodec: ({ file }) => describe(file as File),
    async *lines({ csv }) {
      yield* (await csv.text()).split("\n");
    },
    echo: (value) => value,
  });
  t.after(() => server.close({ graceMs: 0 }));
  const target = `127.0.0.1:${(await server.listen({ transport: http() })).port}`;
  const url = `http://${target}`;
  const clients = {
    port: createFetchClient(Album, { url, timeoutMs }),
    "local client": createLocalClient(Album, httpHandler(server), { timeoutMs }),
  };
  return { url, clients, album: clients.port };
}

for (const way of ["port", "local client"] as const) {
  test(`files reach the handler with their bytes, name and type [${way}]`, async (t) => {
    const album = (await start(t)).clients[way];
    // As base64, it would exceed the message limit.
    const [photo, at] = [jpeg(3_900_000, '../Grüße "\n🐦.jpg'), new Date(5)];
    assert.deepEqual(await album.add({ photo, at }), { text: await describe(photo), at });

    const [files, last] = [[new File([], ""), new Blob(["\n\n"], { type: "text/plain" }), jpeg(300)], jpeg(1, "z")];
    assert.deepEqual(
      await album.addAll({ files, byName: new Map([["z", last]]) }),
      await Promise.all([...files, last].map(describe)),
    );
    assert.equal(await album.inCodec({ file: last }), await describe(last));

    const lines: string[] = [];
    for await (const line of album.lines({ csv: new File(["a,1\nb,2"], "rows.csv") })) lines.push(line);
    assert.deepEqual(lines, ["a,1", "b,2"]);
  });

  test(`the server's message limit and the schema apply to files [${way}]`, async (t) => {
    const album = (await start(t, { limits: { maxReceiveMessageBytes: 100_000 } })).clients[way];
    await assert.rejects(album.addAll({ files: [jpeg(50_000), jpeg(50_000)] }), { code: "resource_exhausted" });
    await assert.rejects(album.lines({ csv: jpeg(100_000) }).next(), { code: "resource_exhausted" });
    await assert.rejects(album.addAll({ files: Array.from({ length: 101 }, () => jpeg(0)) }), /at most 100 files/);
    await assert.rejects(album.add({ photo: new File([], "a.html", { type: "text/html" }) }), (error: RpcError) => {
      assert.deepEqual([error.code, issuesOf(error)[0]?.path], ["invalid_argument", ["photo"]]);
      return true;
    });
  });
}

test("the client does not send files above its own limit", async () => {
  const album = createFetchClient(Album, { url: "/rpc", maxMessageBytes: 1000, fetch: () => assert.fail() });
  await assert.rejects(album.add({ photo: jpeg(1000) }), { code: "resource_exhausted", handled: "no" });
});

test("a once call is a duplicate only if its file is the same", async (t) => {
  const { album } = await start(t);
  const key = { idempotencyKey: "upload-1" };
  assert.deepEqual([await album.addOnce(jpeg(9), key), await album.addOnce(jpeg(9), key)], [1, 1]);
  for (const other of [jpeg(9, "dog.jpg"), new File([new Uint8Array(9)], "cat.jpg", { type: "image/jpeg" })])
    await assert.rejects(album.addOnce(other, key), /used for another request/);
});

test("a once call can have a file beside a bigint", async (t) => {
  const { album } = await start(t);
  const attach = (size: number) => album.attach({ id: 7n, file: jpeg(size) }, { idempotencyKey: "upload-1" });
  assert.deepEqual([await attach(9), await attach(9)], [1, 1]);
  await assert.rejects(attach(8), /used for another request/);
});

test("a once call with a file is a duplicate whatever the order of its fields, but not if its files swap", async (t) => {
  const { album } = await start(t);
  const [front, back] = [jpeg(1), jpeg(2)];
  for (const id of [7, 7n]) {
    const key = { idempotencyKey: typeof id };
    const first = await album.scan({ id, front, back }, key);
    assert.equal(await album.scan({ back, front, id }, key), first);
    await assert.rejects(album.scan({ id, front: back, back: front }, key), /used for another request/);
  }
});

test("a file that a request has twice is sent twice, and no request can name one file twice", async (t) => {
  const { album, url } = await start(t);
  const file = jpeg(3);
  assert.deepEqual(await album.addAll({ files: [file, file] }), Array(2).fill(await describe(file)));
  const response = await fetch(`${url}/files.Album/addAll`, {
    method: "POST",
    headers: { "content-type": "application/vnd.pipit.files" },
    body: '[{"type":"","size":3}]\n\x1e{"files":[{"$file":0},{"$file":0}]}\nabc',
  });
  assert.equal(response.status, 400);
  assert.match(await response.text(), /files\[1\]: expected the index of an unused file/);
});

test("a reply of any type can be a file, and data that looks like a file's tag stays data", async (t) => {
  const { album } = await start(t);
  assert.deepEqual(await describe((await album.echo(jpeg(1))) as File), await describe(jpeg(1)));
  assert.deepEqual(await album.echo([{ $file: 0 }, new Date(5)]), [{ $file: 0 }, new Date(5)]);
});

test("a form's post gets 415, and a malformed request with files 400", async (t) => {
  const { url } = await start(t, { onError: (error) => assert.fail(error as Error) });
  const form = new FormData();
  form.set("photo", jpeg(1));
  const post = async (body: string | FormData, type?: string): Promise<number> => {
    const headers = type === undefined ? {} : { "content-type": type };
    const response = await fetch(`${url}/files.Album/inCodec`, { method: "POST", headers, body });
    await response.arrayBuffer();
    return response.status;
  };
  const request = (list: string, index: string, bytes: string): string =>
    `${list}\n\x1e{"file":{"$file":${index}}}\n${bytes}`;
  const list = '[{"type":"","size":3}]';
  const type = "application/vnd.pipit.files";
  assert.equal(await post(request(list, "0", "abc"), type), 200);
  assert.deepEqual([await post(form), await post(request(list, "0", "abc"), "text/plain")], [415, 415]);
  for (const body of [
    "",
    `${list}\n{}`,
    ...["ab", "abcd"].map((bytes) => request(list, "0", bytes)),
    ...["1", "-1", '"length"'].map((index) => request(list, index, "abc")),
    ...["", "{}", "[null]", '[{"type":"","size":4},{"type":"","size":-1}]'].map((bad) => request(bad, "0", "abc")),
  ]) {
    assert.equal(await post(body, type), 400, body);
  }
  assert.equal(await post('{"file":{"$file":0}}', "application/vnd.pipit+json"), 400);
});
