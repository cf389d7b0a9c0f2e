// The manual's file uploads, as printed.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { bidi, channel, type Context, createClient, createServer, forward, RpcError, service, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { createFetchClient } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import { z } from "zod";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { until } from "../../tooling/until.ts";
import { collect } from "../../packages/conformance/test/support/outcome.ts";
import { connect, connectWebSocket, listenForPages, type Untyped } from "./support.ts";

async function startAlbum(t: TestContext) {
  const code = replaced(codeBlock("docs/uploads.md", "const Album"), /^const \{ port \}[^]*/m, "");
  const { server, photos, Album } = await importCode<Untyped>(code, { exports: ["server", "photos", "Album"] });
  const album: Untyped = createFetchClient(Album, { url: await listenForPages(t, server), timeoutMs: 60_000 });
  return {
    server,
    Album,
    photos,
    add: (content: Uint8Array<ArrayBuffer>) => album.add({ photo: new File([content], "pipit.jpg") }),
  };
}

test("file uploads: two users' photos of the same name are both stored unchanged", async (t) => {
  const { photos, add } = await startAlbum(t);
  const contents = [randomBytes(100_000), randomBytes(200_000)];
  const ids = await Promise.all(contents.map(add));
  assert.deepEqual(
    ids.map((id) => Buffer.from(photos.get(id))),
    contents,
  );
});

test("file uploads: a photo above the schema's or the message's limit is not stored", async (t) => {
  const { photos, add } = await startAlbum(t);
  await assert.rejects(add(new Uint8Array(3_000_001)), { code: "invalid_argument" });
  await assert.rejects(add(new Uint8Array(5_000_000)), { code: "resource_exhausted" });
  assert.equal(photos.size, 0);
});

test("file uploads: a service sends a file from its disk, also through a gateway", async (t) => {
  const { server, photos, Album } = await startAlbum(t);
  const backend = connect(t, `127.0.0.1:${(await server.listen()).port}`);
  const gateway = createServer().handle(Album, forward(backend, Album));
  t.after(() => gateway.close({ graceMs: 0 }));
  const target = `127.0.0.1:${(await gateway.listen()).port}`;
  const content = randomBytes(100_000);
  const given = { createClient, target, Album, readFile: async () => content };
  const code = codeBlock("docs/uploads.md", "await readFile");
  const { client, id } = await importCode<Untyped>(code, { given, exports: ["client", "id"] });
  await client.close();
  assert.deepEqual(Buffer.from(photos.get(id)), content);
});

test("file uploads: a method's own limit lets a page send a larger file", async (t) => {
  const code = codeBlock("docs/uploads.md", "const Scans");
  const { Scans } = await importCode<Untyped>(code, { given: { service, unary, z }, exports: ["Scans"] });
  const server = createServer().handle(Scans, { add: ({ scan }: { scan: File }) => String(scan.size) } as never);
  const scans: Untyped = createFetchClient(Scans, { url: await listenForPages(t, server) });
  const add = (size: number) => scans.add({ scan: new File([new Uint8Array(size)], "scan.tiff") });
  assert.equal(await add(11_000_000), "11000000");
  await assert.rejects(add(12_000_000), { code: "resource_exhausted" });
});

/** Starts the handler for large files, with a limit of 1 MB for a file and of 300 kB for a chunk. */
async function startVideos(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-uploads-"));
  const server = createServer({ limits: { maxMessageBytes: 300_000 } });
  const inFolder = replaced(codeBlock("docs/uploads.md", "const Videos"), "`uploads/", "`${folder}/");
  const given = { folder, server, service, bidi, z, RpcError, open, rename, rm };
  const code = replaced(inFolder, "2_000_000_000", "1_000_000");
  const { Videos } = await importCode<Untyped>(code, { given, exports: ["Videos"] });
  const origin = await listenForPages(t, server);
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const client = connectWebSocket(t, origin);
  const names = () => readdirSync(folder);
  return { server, client, Videos, videos: client.service(Videos) as Untyped, folder, names };
}

test("large files: two pages upload at once, and each loop ends when its file is complete", async (t) => {
  const { server, videos, folder, names } = await startVideos(t);
  const contents = [randomBytes(600_000), randomBytes(700_000)];
  async function upload(content: Uint8Array<ArrayBuffer>) {
    const given = { videos, file: new Blob([content]), progress: { value: 0 } };
    await importCode(codeBlock("docs/uploads.md", "function* chunksOf"), { given });
    return given.progress.value;
  }
  const declared: unknown[] = [];
  server.use((request, next) => {
    declared.push(request.metadata.text("file-size"));
    return next(request);
  });
  assert.deepEqual(await Promise.all(contents.map(upload)), [1, 1]);
  assert.deepEqual(new Set(declared), new Set(["600000", "700000"]));
  assert.doesNotMatch(names().join(), /\.part/);
  const stored = names().map((name) => readFileSync(join(folder, name)));
  assert.deepEqual(
    stored.toSorted((a, b) => a.length - b.length),
    contents,
  );
});

// To the handler, this is what a cancellation by grpc-js looks like.
for (const way of ["direct", "through a gateway"]) {
  test(`large files: a gRPC stream that ends normally leaves a file only if it has the declared size [${way}]`, async (t) => {
    const { server: backend, client, Videos, names } = await startVideos(t);
    // Behind a gateway, the handler sees another protocol than the caller's.
    const passSize = ({ metadata }: Context) => ({ "file-size": metadata.text("file-size") });
    const gateway = createServer().handle(Videos, forward(client, Videos, { metadata: passSize }) as never);
    t.after(() => gateway.close({ graceMs: 0 }));
    const server = way === "direct" ? backend : gateway;
    const proto = parseProto(`syntax = "proto3"; package example; import "google/protobuf/wrappers.proto";
    service Videos { rpc Upload(stream google.protobuf.BytesValue) returns (stream google.protobuf.UInt32Value); }`);
    const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
    const videos: Untyped = connect(t, `127.0.0.1:${port}`, { transport: grpc({ proto }) }).service(Videos);
    const upload = (metadata: object) => collect(videos.upload([new Uint8Array(1000)], { metadata }));
    for (const metadata of [{ "file-size": "2000" }, { "file-size": "999" }, { "file-size": "large" }, {}]) {
      assert.match(String((await upload(metadata)).error), /Wrong or missing file-size/);
      assert.deepEqual(names(), []);
    }
    assert.equal((await upload({ "file-size": "1000" })).error, undefined);
    assert.match(names().join(), /^[\w-]+$/);
  });
}

type Upload = Awaited<ReturnType<typeof startVideos>> & {
  chunks: ReturnType<typeof channel<Uint8Array>>;
  controller: AbortController;
};

const interruptions: Record<string, (upload: Upload) => unknown> = {
  "the user cancels": ({ controller }) => controller.abort(),
  "the page cannot read its file": ({ chunks }) => chunks.fail(new Error("The disk was removed")),
  "the page closes": ({ client }) => client.close({ graceMs: 0 }),
  "the server restarts": ({ server }) => server.close({ graceMs: 0 }),
  "a chunk is above the message limit": ({ chunks }) => chunks.send(new Uint8Array(400_000)),
  "the file is above its limit": ({ chunks }) =>
    Promise.all(Array.from({ length: 4 }, () => chunks.send(new Uint8Array(250_000)))),
};

for (const [name, interrupt] of Object.entries(interruptions)) {
  test(`large files: no file is left if ${name}`, async (t) => {
    const started = await startVideos(t);
    const { videos, names } = started;
    const [chunks, controller] = [channel<Uint8Array>(), new AbortController()];
    await chunks.send(new Uint8Array(1000));
    const progress = videos.upload(chunks, { signal: controller.signal })[Symbol.asyncIterator]();
    assert.equal((await progress.next()).value, 1000);
    assert.match(names().join(), /^[\w-]+\.part$/);

    const rest = collect({ [Symbol.asyncIterator]: () => progress });
    await interrupt({ ...started, chunks, controller });
    assert.notEqual((await rest).error, undefined);
    await until(() => !names().join().includes(".part"));
    assert.deepEqual(names(), []);
  });
}
