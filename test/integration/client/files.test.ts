// A client's policies while it reads a request's files. packages/conformance/test/protocols/files.test.ts has the protocols.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  any,
  broadcast,
  checked,
  type ClientOptions,
  clientStream,
  createClient,
  createServer,
  memoryReplyStore,
  RpcError,
  service,
  string,
  struct,
  Tagged,
  unary,
} from "pipit";
import { parseThrift, thrift } from "pipit/thrift";
import { z } from "zod";

interface Upload {
  file: File;
  note?: unknown;
}

const Titled = z.object({ title: z.string().transform((title) => `${title}!`), file: z.file() });
const Album = service("test.Album", {
  add: unary<Upload, string>({ idempotency: "idempotent" }),
  inCodec: unary(struct({ title: string, file: any }), string),
  inChecked: unary(checked(struct({ title: string, file: any }), Titled), string),
  echo: unary<unknown, unknown>({ idempotency: "once" }),
  first: clientStream<unknown, unknown>(),
});
const timeoutMs = 120_000;
const fileOf = (text: string): File => new File([text], "a.txt");

async function start(t: TestContext, options: Partial<ClientOptions> = {}) {
  const received: Upload[] = [];
  const faults: RpcError[] = [];
  const server = createServer({ replyStore: memoryReplyStore(), onError() {} }).handle(Album, {
    add(upload) {
      received.push(upload);
      const fault = faults.pop();
      return fault === undefined ? upload.file.text() : Promise.reject(fault);
    },
    inCodec: async ({ title, file }) => `${title}: ${await (file as File).text()}`,
    inChecked: ({ title }) => title,
    echo: (value) => value,
    async first(items) {
      for await (const item of items) return [(item as Tagged).tag, (item as Tagged).value];
      return undefined;
    },
  });
  const client = createClient({ target: `127.0.0.1:${(await server.listen()).port}`, ...options });
  t.after(async () => {
    await client.close({ graceMs: 0 });
    await server.close({ graceMs: 0 });
  });
  return { client, album: client.service(Album, { timeoutMs }), received, faults };
}

/** A file whose bytes arrive only after `finish`. */
function slowFile(t: TestContext): { file: File; finish: () => Promise<void> } {
  const file = fileOf("slow");
  let resolve!: (bytes: ArrayBuffer) => void;
  const bytes = new Promise<ArrayBuffer>((given) => (resolve = given));
  t.mock.method(file, "arrayBuffer", () => bytes);
  return { file, finish: async () => resolve(await fileOf("slow").arrayBuffer()) };
}

test("a call that ends while its file is read is never sent", async (t) => {
  const { album, received } = await start(t);
  const { file, finish } = slowFile(t);
  const controller = new AbortController();
  const cancelled = album.add({ file }, { signal: controller.signal });
  controller.abort();
  await assert.rejects(cancelled, { code: "cancelled", handled: "no" });
  const late = { code: "deadline_exceeded", handled: "no", message: /its files/ };
  await assert.rejects(album.add({ file }, { timeoutMs: 200 }), late);
  await finish();
  assert.equal(await album.add({ file: fileOf("next") }), "next");
  assert.equal(received.length, 1);
});

test("closing a client gives a call that reads its file the grace period, and no longer", async (t) => {
  const patient = await start(t);
  const { file, finish } = slowFile(t);
  await patient.album.add({ file: fileOf("first") });
  const call = patient.album.add({ file });
  const closed = patient.client.close({ graceMs: timeoutMs });

  const { album, client } = await start(t);
  const cut = assert.rejects(album.add({ file }), { code: "cancelled", handled: "no" });
  await client.close({ graceMs: 0 });
  await cut;

  await finish();
  assert.equal(await call, "slow");
  await closed;
});

test("a retry sends the bytes that were read for the first attempt", async (t) => {
  const { album, faults, received } = await start(t, { retry: { baseMs: 1 } });
  const file = fileOf("tea");
  const read = t.mock.method(file, "arrayBuffer");
  faults.push(new RpcError("unavailable", "Try again"));
  assert.equal(await album.add({ file }), "tea");
  assert.deepEqual([received.length, read.mock.callCount()], [2, 1]);
});

test("credentials are sent with a file, and an interceptor sees and replaces the File", async (t) => {
  const metadata = t.mock.fn(() => ({ authorization: "Bearer ada" }));
  const { client, album } = await start(t, { credentials: { metadata } });
  assert.equal(await album.add({ file: fileOf("tea") }), "tea");
  assert.equal(metadata.mock.callCount(), 1);
  client.use(async (call, next) => {
    assert.ok("message" in call);
    const { file } = call.message as Upload;
    return next({ ...call, message: { file: fileOf(`${await file.text()} and milk`) } });
  });
  assert.equal(await album.add({ file: fileOf("tea") }), "tea and milk");
});

test("a call that starts later sends the file that its request had when it was made", async (t) => {
  const { client, album } = await start(t, { concurrency: { max: 1, maxQueued: 3, maxWaitMs: timeoutMs } });
  const upload = { file: fileOf("") };
  const calls = ["a", "b", "c"].map((text) => album.add(Object.assign(upload, { file: fileOf(text) })));
  const toAll = broadcast(client, Album.methods.add, upload, { timeoutMs });
  upload.file = fileOf("changed");
  assert.deepEqual(await Promise.all(calls), ["a", "b", "c"]);
  assert.deepEqual((await toAll).values, ["c"]);
});

test("a file is found wherever the encoder looks: in a class instance, a toJSON, a Map and a codec's any", async (t) => {
  const { album, received } = await start(t);
  class Form {
    readonly file = fileOf("in a field");
    readonly note = { toJSON: () => new Map([["file", fileOf("in a Map")]]) };
  }
  assert.equal(await album.add(new Form()), "in a field");
  assert.equal(await (received[0]?.note as Map<string, File> | undefined)?.get("file")?.text(), "in a Map");
  assert.equal(await album.inCodec({ title: "tea", file: fileOf("green") }), "tea: green");
});

test("only the server runs the schema of a checked codec with a file", async (t) => {
  const { album } = await start(t);
  assert.equal(await album.inChecked({ title: "Cat", file: fileOf("") }), "Cat!");
});

test("the error of an invalid request names the invalid value, and not the file before it", async (t) => {
  const { album } = await start(t);
  const refused = { code: "invalid_argument", handled: "no", message: /^\$\.note: / };
  await assert.rejects(album.add({ file: fileOf(""), note: Promise.resolve() }), refused);
});

test("only a single message decodes tag 27 as a file, and only if it has a file's parts", async (t) => {
  const { album, received } = await start(t);
  const parts = ["File", "a.txt", "text/plain", Uint8Array.of(116, 101, 97)];
  const tagged = new Tagged(27, parts);
  assert.equal(await album.add({ file: tagged as never }), "tea");
  assert.ok(received[0]?.file instanceof File);

  // The bytes are those of the specification's example.
  const stored = any.encode(tagged);
  assert.equal(Buffer.from(stored).toString("hex"), "d81b846446696c6565612e7478746a746578742f706c61696e43746561");
  assert.deepEqual(any.decode(stored), tagged);
  assert.throws(() => any.encode(fileOf("")), /only a single request or a unary reply can hold a File/);
  assert.deepEqual(await album.first([tagged]), [tagged.tag, parts]);
  for (const other of [parts.slice(0, 3), [...parts, 1], parts.with(0, "Photo"), parts.with(3, "tea"), "File"])
    assert.deepEqual(await album.echo(new Tagged(27, other)), new Tagged(27, other));
});

test("Thrift refuses a file for a binary field, unsent", async (t) => {
  const idl = parseThrift("struct Upload { 1: binary file } service Album { string add(1: Upload upload) }");
  const Uploads = service("Album", { add: unary<Upload, string>() });
  const server = createServer().handle(Uploads, { add: () => "added" });
  const { port } = await server.listen({ transport: thrift({ idl }) });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: thrift({ idl }) });
  t.after(async () => {
    await client.close({ graceMs: 0 });
    await server.close({ graceMs: 0 });
  });
  const refused = { code: "invalid_argument", handled: "no", message: /^\$\.file: expected bytes, got File/ };
  await assert.rejects(client.service(Uploads).add({ file: fileOf("tea") }, { timeoutMs }), refused);
});
