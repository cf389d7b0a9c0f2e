// What a server does with the files of a reply. packages/conformance/test/protocols/reply-files.test.ts has the protocols.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  any,
  checked,
  clientStream,
  createClient,
  createServer,
  memoryReplyStore,
  optional,
  type ServerOptions,
  service,
  string,
  struct,
  tcp,
  unary,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseThrift, thrift } from "pipit/thrift";
import * as v from "valibot";
import { z } from "zod";
import * as mini from "zod/mini";
import { until } from "../../../tooling/until.ts";
import type { Untyped } from "../../recipes/support.ts";

const timeoutMs = 120_000;
const name = 'März "1"\r\nx-injected: 1.txt';
const tea = (): File => new File(["tea"], name, { type: "text/x-tea" });
const describe = async (file: File): Promise<unknown> => [file.constructor, file.name, file.type, await file.text()];

/** Serves `test.Files/get`. */
async function start(t: TestContext, method: Untyped, get: Untyped, options: ServerOptions = {}) {
  const Files: Untyped = service("test.Files", { get: method });
  const logged: Error[] = [];
  const server = createServer({ onError: (error) => void logged.push(error as Error), ...options });
  const { port } = await server.handle(Files, { get }).listen({ transport: [tcp(), http({ get: true })] });
  const url = `http://127.0.0.1:${port}`;
  const target = `127.0.0.1:${port}`;
  const clients = [tcp(), http()].map((transport) => createClient({ target, transport, limits: options.limits }));
  t.after(async () => {
    await Promise.all(clients.map((client) => client.close({ graceMs: 0 })));
    await server.close({ graceMs: 0 });
  });
  const fetchOptions = { url, timeoutMs, maxMessageBytes: options.limits?.maxMessageBytes };
  const services = clients.map((client) => client.service(Files, { timeoutMs }));
  const apis: Untyped[] = [...services, createFetchClient(Files, fetchOptions)];
  return { server, apis, api: apis[0], url, logged };
}

const Titled = struct({ title: string, file: any });
const replies: Record<string, unknown> = {
  "types alone": undefined,
  "a codec's any": Titled,
  "a checked codec": checked(Titled, z.object({ title: z.string(), file: z.file() })),
  "zod/mini": mini.object({ title: mini.string(), file: mini.optional(mini.file()) }),
  "a union of Zod": z.union([z.null(), z.looseObject({ file: z.union([z.string(), z.file().max(3)]) })]),
  Valibot: v.object({ title: v.string(), file: v.pipe(v.file(), v.mimeType(["text/x-tea"])) }),
  "Valibot's blob": v.object({ title: v.string(), file: v.nullish(v.blob()) }),
};

for (const [kind, reply] of Object.entries(replies)) {
  test(`a reply that is declared with ${kind} holds a file, also when it is stored`, async (t) => {
    for (const idempotency of ["none", "once"] as const) {
      const method = reply ? unary(string, reply as typeof any, { idempotency }) : unary({ idempotency });
      const handler = t.mock.fn(() => ({ title: "Tea", file: tea() }));
      const { apis } = await start(t, method, handler, { replyStore: memoryReplyStore() });
      const options = idempotency === "once" ? { idempotencyKey: crypto.randomUUID() } : {};
      for (const api of apis) {
        const { title, file } = await api.get("", options);
        assert.deepEqual([title, await describe(file)], ["Tea", await describe(tea())]);
      }
      assert.equal(handler.mock.callCount(), idempotency === "once" ? 1 : apis.length);
    }
  });
}

test("a Blob stays a Blob, and a bigint and a date beside it keep their types", async (t) => {
  const reply = { blob: new Blob(["tea"]), id: 7n, at: new Date(5) };
  const { apis } = await start(t, unary(), () => reply);
  for (const api of apis) {
    const { blob, id, at } = await api.get({});
    assert.deepEqual([await describe(blob), id, at], [[Blob, undefined, "", "tea"], 7n, reply.at]);
  }
});

test("a plain HTTP client gets a file as JSON, and no header has its name or type", async (t) => {
  const method = unary(z.object({}), z.object({ file: z.file() }), { idempotency: "safe" });
  const { url } = await start(t, method, () => ({ file: tea() }));
  const post = (type: string) =>
    fetch(`${url}/test.Files/get`, { method: "POST", headers: { "content-type": type }, body: "{}" });
  const plain = [await post("application/json"), await fetch(`${url}/test.Files/get?encoding=json&message={}`)];
  for (const response of plain) {
    assert.equal(response.headers.get("content-type"), "application/json");
    assert.deepEqual(await response.json(), { file: { name, type: "text/x-tea", content: "dGVh" } });
  }
  const typed = await post("application/json; type=pipit");
  assert.equal(typed.headers.get("content-type"), "application/vnd.pipit.files");
  const list = JSON.stringify([{ name, type: "text/x-tea", size: 3 }]);
  assert.equal(await typed.text(), `${list}\n\x1e{"file":{"$file":0}}\ntea`);
  for (const { headers } of [...plain, typed]) assert.doesNotMatch([...headers].join(), /injected|x-tea|\.txt/);
});

test("a fetch client refuses a malformed reply with files", async () => {
  const Files = service("test.Files", { get: unary<object, unknown>() });
  const headers = { "content-type": "application/vnd.pipit.files" };
  const many = JSON.stringify(Array.from({ length: 101 }, () => ({ type: "", size: 0 })));
  for (const body of ["", "{}\n{}\n", '[{"type":"","size":3}]\n{}\nab', '[]\n\x1e{"$file":0}\n', `${many}\n{}\n`]) {
    const api = createFetchClient(Files, { url: "/rpc", fetch: async () => new Response(body, { headers }) });
    await assert.rejects(api.get({}), { code: "internal", handled: "yes", message: /Reply / });
  }
});

test("maxMessageBytes allows a larger file", async (t) => {
  const file = new File([new Uint8Array(5_000_000)], "");
  const { apis } = await start(t, unary(), () => file, { limits: { maxMessageBytes: 6_000_000 } });
  for (const api of apis) assert.equal((await api.get({})).size, file.size);
});

test("the server's deadline ends a call whose file is being read, and the read keeps its slot", async (t) => {
  const file = tea();
  const content = Promise.withResolvers<ArrayBuffer>();
  t.mock.method(file, "arrayBuffer", () => content.promise);
  const Files = service("test.Files", { get: unary<object, File>({ timeoutMs: 200 }) });
  await using server = createServer({ onError() {} }).handle(Files, { get: () => file });
  const { port } = await server.listen({ transport: http() });
  // Unlike Pipit's clients, this one has no timer of its own.
  const init = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  const response = await fetch(`http://127.0.0.1:${port}/test.Files/get`, init);
  assert.equal(((await response.json()) as { code: string }).code, "deadline_exceeded");
  assert.equal(server.stats().inFlight, 1);
  content.resolve(new ArrayBuffer(3));
  await until(() => server.stats().inFlight === 0);
});

test("files count as unsent replies while they are read, so a burst is refused before its reads", async (t) => {
  const file = new File([new Uint8Array(1_000_000)], "");
  const content = Promise.withResolvers<ArrayBuffer>();
  const read = t.mock.method(file, "arrayBuffer", () => content.promise);
  const { api, logged } = await start(t, unary(), () => file, { limits: { maxProcessUnsentBytes: 8_000_000 } });
  const calls = Promise.allSettled(Array.from({ length: 20 }, () => api.get({})));
  await until(() => read.mock.callCount() + logged.length === 20);
  const reads = read.mock.callCount();
  content.resolve(new ArrayBuffer(file.size));
  const refusals = (await calls).filter((result) => result.status === "rejected");
  assert.ok(reads > 0 && reads <= 8, `${reads} files were read at once`);
  for (const { reason } of refusals) assert.deepEqual([reason.code, reason.handled], ["resource_exhausted", "yes"]);
  for (let i = 0; i < 10; i++) assert.equal((await api.get({})).size, file.size);
});

test("a once call stores its file even if there is no room to send it", async (t) => {
  const file = new File([new Uint8Array(1_000_000)], "");
  const content = Promise.withResolvers<ArrayBuffer>();
  t.mock.method(file, "arrayBuffer", () => content.promise);
  const handler = t.mock.fn(() => file);
  const options = { replyStore: memoryReplyStore(), limits: { maxProcessUnsentBytes: 4_000_000 } };
  const { api } = await start(t, unary({ idempotency: "once" }), handler, options);
  const keys = Array.from({ length: 8 }, () => ({ idempotencyKey: crypto.randomUUID() }));
  const calls = Promise.allSettled(keys.map((key) => api.get({}, key)));
  await until(() => handler.mock.callCount() === keys.length);
  content.resolve(new ArrayBuffer(file.size));
  await calls;
  for (const key of keys) assert.equal((await api.get({}, key)).size, file.size);
  assert.equal(handler.mock.callCount(), keys.length);
});

test("only the log gets the reason why a file could not be read", async (t) => {
  const file = tea();
  const cause = new Error("EACCES: /srv/private/a.txt");
  t.mock.method(file, "arrayBuffer", () => Promise.reject(cause));
  const { api, logged } = await start(t, unary(), () => file);
  await assert.rejects(api.get({}), { serverMessage: /^A file of the reply could not be read, error id \w+$/ });
  assert.deepEqual(
    logged.map((error) => error.cause),
    [cause],
  );
});

test("a file that is replaced during the read is not sent with the other's bytes", async (t) => {
  const reply = { file: tea() };
  t.mock.method(reply.file, "arrayBuffer", async () => {
    reply.file = new File(["other"], "other.txt");
    return new ArrayBuffer(3);
  });
  const { api, logged } = await start(t, unary(), () => reply);
  await assert.rejects(api.get({}), { code: "internal" });
  assert.match(String(logged[0]), /\$\.file: the file was replaced/);
});

test("a stored file is replayed through interceptors, after the reply's codec has changed", async (t) => {
  const seen: unknown[] = [];
  const options = { replyStore: memoryReplyStore() };
  const key = { idempotencyKey: crypto.randomUUID() };
  const once = { idempotency: "once" } as const;
  const first = await start(t, unary(string, Titled, once), () => ({ title: "Tea", file: tea() }), options);
  await first.api.get("", key);
  const Changed = struct({ file: any, note: optional(string), title: string });
  const second = await start(t, unary(string, Changed, once), () => assert.fail("ran again"), options);
  second.server.use(async (request, next) => {
    const reply: Untyped = await next(request);
    seen.push(reply.message.file.name);
    return reply;
  });
  assert.deepEqual(await describe((await second.api.get("", key)).file), await describe(tea()));
  assert.deepEqual(seen, [name]);
});

test("the reply of a client stream cannot hold a file, and the log says so", async () => {
  const Files = service("test.Files", { get: clientStream<string, File>() });
  const logged: unknown[] = [];
  await using server = createServer({ onError: (error) => void logged.push(error) }).handle(Files, { get: tea });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  await assert.rejects(client.service(Files).get([]), { code: "internal" });
  assert.match(String(logged[0]), /only a single request or a unary reply can hold a File/);
});

test("Thrift refuses a file for a binary reply", async () => {
  const idl = parseThrift("struct Page { 1: binary file } service Files { Page get(1: string id) }");
  const Files = service("Files", { get: unary<{ id: string }, { file: File }>() });
  const logged: unknown[] = [];
  await using server = createServer({ onError: (error) => void logged.push(error) });
  const { port } = await server.handle(Files, { get: () => ({ file: tea() }) }).listen({ transport: thrift({ idl }) });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: thrift({ idl }) });
  await assert.rejects(client.service(Files).get({ id: "" }, { timeoutMs }), { code: "internal" });
  assert.match(String(logged[0]), /expected bytes, got File/);
});
