// What only a gateway with a fetch client has. The call guarantees run through one in
// packages/conformance/test/gateway/fetch.long.extended.test.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  bidi,
  type Context,
  createServer,
  forward,
  type Metadata,
  type Server,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { http, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { memoryReplyStore } from "pipit/server";
import * as z from "zod";
import { connect, listen } from "../../recipes/support.ts";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

const Album = service("test.Album", {
  add: unary(z.object({ photos: z.array(z.file()) }), z.string(), { idempotency: "once" }),
  list: serverStream(z.string(), z.string()),
});
const url = "http://unused.invalid";
const identify = ({ metadata }: { metadata: Metadata }) => metadata.text("x-user");

function fetchOf(server: Server<{ readonly user: string }>): (url: string, init: RequestInit) => Promise<Response> {
  const handler = httpHandler(server);
  return (target, init) => handler.fetch(new Request(target, init));
}

test("a gateway over fetch carries files, stores no outage, and keeps its users' keys apart", async () => {
  let count = 0;
  let isUp = false;
  const reach = fetchOf(
    createServer({ replyStore: memoryReplyStore(), identify }).handle(Album, {
      add: async ({ photos }, { user }) => `${++count} ${user} ${await photos[0]?.text()}`,
      list: () => [],
    }),
  );
  const page = () => new Response("10.0.0.7 is down", { status: 503, headers: { "set-cookie": "proxy=1" } });
  const backend = createFetchClient(Album, {
    url,
    fetch: async (target, init) => (isUp ? reach(target, init) : page()),
    retry: { sharedReplyStore: true },
  });
  const gateway = createServer({ replyStore: memoryReplyStore(), identify, onError() {} });
  gateway.handle(Album, forward(backend, Album, { metadata: ({ user }) => ({ "x-user": user }) }));
  const album = createFetchClient(Album, { url, fetch: fetchOf(gateway), headers: { "x-user": "ada" } });
  const photos = [new File(["x"], "a.png")];
  const add = (user: string) => album.add({ photos }, { idempotencyKey: "k", metadata: { "x-user": user } });

  await assert.rejects(add("ada"), { code: "unavailable", message: /error id \w+$/ });
  const cookies: unknown[] = [];
  const onMetadata = (headers: Metadata) => void cookies.push(headers.text("set-cookie"));
  assert.equal((await collect(album.list("", { onMetadata }))).error?.code, "unavailable");
  assert.deepEqual(cookies, [undefined]);
  isUp = true;
  assert.deepEqual([await add("ada"), await add("ada"), await add("bo")], ["1 ada x", "1 ada x", "2 bo x"]);
});

test("a JSON error keeps its code, and its text and cookie pass only if it has a code of Connect", async () => {
  for (const [code, passes] of [
    [undefined, false],
    [16, false],
    ["unauthenticated", true],
  ] as const) {
    const page = async () =>
      Response.json({ code, message: "10.0.0.7" }, { status: 401, headers: { "set-cookie": "proxy=1" } });
    const backend = createFetchClient(Album, { url, fetch: page, retry: { sharedReplyStore: true } });
    const gateway = createServer({ replyStore: memoryReplyStore(), identify, onError() {} }).handle(
      Album,
      forward(backend, Album, { replyMetadata: ["set-cookie"] }),
    );
    const album = createFetchClient(Album, { url, fetch: fetchOf(gateway), headers: { "x-user": "ada" } });
    let hasCookie = false;
    const onMetadata = (headers: Metadata) => void (hasCookie ||= headers.has("set-cookie"));
    const { error } = await collect(album.list("", { onMetadata }));
    assert.equal(error?.code, "unauthenticated");
    assert.deepEqual([error?.message.includes("10.0.0.7"), hasCookie], [passes, passes]);
  }
});

test("the headers that HTTP adds to a backend's response do not pass as its metadata", async (t) => {
  const Feed = service("test.Feed", { get: unary(string, string), watch: serverStream(string, string) });
  const get = (text: string, { replyMetadata }: Context) => (replyMetadata.set("etag", "1"), text);
  const backend = createServer(mountable()).handle(Feed, { get, watch: (text, context) => [get(text, context)] });
  const { port } = await backend.listen({ transport: http({ origins: ["*"] }) });
  t.after(() => backend.close({ graceMs: 0 }));
  const replyMetadata = ["etag", "content-type", "content-length", "date", "vary", "x-content-type-options"];
  const gateway = createServer(mountable()).handle(
    Feed,
    forward(createFetchClient(Feed, { url: `http://127.0.0.1:${port}` }), Feed, { replyMetadata }),
  );
  const feed = connect(t, await listen(t, gateway)).service(Feed);
  const names: unknown[] = [];
  const onMetadata = (headers: Metadata) => void names.push(headers.toJSON().names);
  await feed.get("", { onMetadata });
  await collect(feed.watch("", { onMetadata }));
  assert.deepEqual(names, [["etag"], ["etag"]]);
});

test("forward refuses what a fetch client cannot do safely", () => {
  const Chat = service("test.Chat", { talk: bidi(string, string) });
  assert.throws(() => forward(createFetchClient(Album, { url }), Album), /sharedReplyStore/);
  assert.throws(() => forward(createFetchClient(Chat, { url }), Chat), /cannot stream requests/);
});

test("a gateway passes content-disposition on, but not the backend's checksums and security policy", async () => {
  const Notes = service("test.Notes", { get: unary(string, string) });
  const headers = {
    "content-disposition": "attachment",
    "content-digest": "sha-256=:AA==:",
    "content-md5": "AA==",
    "content-security-policy": "default-src *",
  };
  const backend = createFetchClient(Notes, { url, fetch: async () => Response.json("a", { headers }) });
  await using gateway = createServer(mountable()).handle(
    Notes,
    forward(backend, Notes, { replyMetadata: Object.keys(headers) }),
  );
  const init = { method: "POST", headers: { "content-type": "application/json" }, body: '""' };
  const response = await httpHandler(gateway).fetch(new Request(`${url}/test.Notes/get`, init));
  assert.deepEqual(
    Object.keys(headers).map((name) => response.headers.get(name)),
    ["attachment", null, null, null],
  );
});

test("no header about the connection, the body or the browser passes as metadata, but one with a similar name does", async (t) => {
  const Notes = service("test.Notes", { get: unary(string, string) });
  const dropped =
    `connection proxy-connection keep-alive transfer-encoding upgrade te host accept-encoding user-agent date
    vary x-accel-buffering x-content-type-options access-control-max-age content-security-policy-report-only
    content-range content-location`.split(/\s+/);
  const kept = ["cache-control", "content-ranges", "dates", "state", "team", "update", "x-content-md5", "x-hint"];
  const headers = { ...Object.fromEntries([...dropped, ...kept].map((name) => [name, "1"])), "x-hint": "no-transform" };
  const backend = createFetchClient(Notes, { url, fetch: async () => Response.json("a", { headers }) });
  const gateway = createServer().handle(Notes, forward(backend, Notes, { replyMetadata: [...dropped, ...kept] }));
  const notes = connect(t, await listen(t, gateway)).service(Notes);
  let names: unknown;
  await notes.get("", { onMetadata: (metadata) => (names = metadata.toJSON().names) });
  assert.deepEqual(names, kept);
});
