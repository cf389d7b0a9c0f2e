// The fetch client and `http()` get the same scripted responses, and must report the same outcomes.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { createClient, resumeStream } from "@pipit/client";
import { string, struct, u32 } from "@pipit/codec";
import { type RpcError, serverStream, service, unary } from "@pipit/core";
import { createFetchClient, type FetchClient } from "../src/client.ts";
import { http } from "../src/index.ts";
import { toEnvelope } from "../src/rules/envelope.ts";

const errors = { gone: struct({ id: u32 }) };
const Shop = service("shop.Shop", {
  find: unary(string, string, { errors }),
  watch: serverStream(string, string, { errors }),
});

interface Script {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
  /** Closes the connection instead of ending the response. */
  readonly isCut?: boolean;
}

type Outcome = Partial<RpcError> & { readonly items?: readonly string[] };
type Cases = Readonly<Record<string, readonly [Script, Outcome]>>;

const respond = (status: number, type: string, body: Script["body"], headers = {}): Script => ({
  status,
  headers: { "content-type": type, ...headers },
  body,
});
const json = (status: number, body: unknown, headers = {}): Script =>
  respond(status, "application/json", JSON.stringify(body), headers);
const page = (status: number, headers = {}): Script => respond(status, "text/html", "<p>", headers);
const stream = (...parts: Uint8Array[]): Script => respond(200, "application/connect+json", Buffer.concat(parts));
const envelope = (flags: number, value: unknown): Uint8Array => toEnvelope(flags, Buffer.from(JSON.stringify(value)));
const gone = (data: string): object => ({
  code: "not_found",
  details: [{ type: "pipit.error.gone", value: btoa(data) }],
});
const [item, end] = [envelope(0, "a"), envelope(2, {})];
const unavailable = { code: "unavailable" } as const;
const never = Number.MAX_SAFE_INTEGER;

const eitherKind: Cases = {
  "a login page": [page(200), { code: "unknown", handled: "maybe" }],
  "another codec": [respond(200, "application/proto", ""), { code: "internal" }],
  "a redirect": [page(302, { location: "/login" }), { code: "unknown" }],
  "a proxy's page": [page(503, { "retry-after": "7" }), { ...unavailable, retryAfterMs: 7000, handled: "maybe" }],
  "a gateway's JSON": [json(429, { message: "Slow" }, { "retry-after": "1" }), { ...unavailable, retryAfterMs: 1000 }],
  "a gateway's JSON without a message": [json(401, { error: "expired" }), { code: "unauthenticated" }],
  "broken JSON": [respond(403, "application/json", "{"), { code: "permission_denied" }],
  "a declared error": [json(404, gone('{"id":7}')), { code: "not_found", error: "gone", data: { id: 7 } }],
  "an unreadable declared error": [json(404, gone("{}")), { code: "not_found", error: undefined }],
  "a refusal": [json(400, { code: "aborted" }, { "pipit-handled": "refused" }), { handled: "no" }],
  "a pushback": [json(503, unavailable, { "grpc-retry-pushback-ms": "5", "retry-after": "1" }), { retryAfterMs: 5 }],
  "a ban on retries": [json(503, unavailable, { "grpc-retry-pushback-ms": "-1" }), { retryAfterMs: never }],
  "a malformed pushback": [json(503, unavailable, { "grpc-retry-pushback-ms": "soon" }), { retryAfterMs: never }],
  "a truncated error": [{ ...json(404, gone("")), isCut: true }, unavailable],
};

const unaryCases: Cases = {
  "a reply": [json(200, "a"), { items: ["a"] }],
  "a reply of the wrong type": [json(200, 1), { code: "internal", handled: "yes" }],
  "a truncated reply": [
    { ...json(200, "a"), isCut: true },
    { ...unavailable, handled: "maybe" },
  ],
  "a stream": [stream(item, end), { code: "internal" }],
  "an unknown method": [
    json(404, { code: "unimplemented", message: "No method /shop.Shop/find here" }),
    { handled: "no" },
  ],
};

const failure = (metadata: object): Uint8Array => envelope(2, { error: unavailable, metadata });
const streamCases: Cases = {
  "items and a heartbeat": [stream(item, toEnvelope(4, new Uint8Array()), item, end), { items: ["a", "a"] }],
  "a unary reply": [json(200, "a"), { code: "internal" }],
  "an empty body": [stream(), { ...unavailable, handled: "maybe" }],
  "no last envelope": [stream(item), { ...unavailable, items: ["a"], handled: "yes" }],
  "a part of a prefix": [stream(item.subarray(0, 3)), { ...unavailable, handled: "maybe" }],
  "a part of the first item": [stream(item.subarray(0, 6)), { ...unavailable, handled: "maybe" }],
  "a part of the last envelope": [stream(item, end.subarray(0, 6)), { ...unavailable, items: ["a"] }],
  "a lost connection": [{ ...stream(), isCut: true }, unavailable],
  "a broken last envelope": [stream(toEnvelope(2, Buffer.from("{"))), { code: "internal" }],
  "unknown flags": [stream(envelope(64, "a"), end), { code: "internal" }],
  "an item of the wrong type": [stream(envelope(0, 1), end), { code: "internal", handled: "yes" }],
  "an item above the limit": [stream(Uint8Array.of(0, 127, 0, 0, 0)), { code: "resource_exhausted" }],
  "an unreadable declared error at the end": [stream(envelope(2, { error: gone("{}") })), { code: "not_found" }],
  "a ban on retries at the end": [stream(failure({ "grpc-retry-pushback-ms": ["-1"] })), { retryAfterMs: never }],
  "a refusal after an item": [stream(item, failure({ "pipit-handled": ["refused"] })), { handled: "yes" }],
};

/** Starts a server that answers as `next` says, and returns both clients of it. */
async function clientsOf(t: TestContext, next: () => Script): Promise<FetchClient<typeof Shop>[]> {
  const server = createServer((request, response) => {
    const { status, headers, body, isCut } = next();
    request.resume().on("end", () => {
      response.writeHead(status, headers).write(body, () => (isCut === true ? request.socket.end() : response.end()));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createClient({ target: url, transport: http(), retries: false, defaults: { timeoutMs: 60_000 } });
  t.after(() => (server.close().closeAllConnections(), client.close({ graceMs: 0 })));
  return [createFetchClient(Shop, { url, timeoutMs: 60_000 }), client.service(Shop)];
}

async function outcomeOf(replies: AsyncIterable<string> | Iterable<Promise<string>>): Promise<Outcome> {
  const items: string[] = [];
  try {
    for await (const reply of replies) items.push(reply);
    return { items };
  } catch (thrown) {
    const { code, handled, retryAfterMs, error, data, details, serverMessage } = thrown as RpcError;
    return { items, code, handled, retryAfterMs, error, data, details, serverMessage };
  }
}

for (const [kind, cases] of Object.entries({ "unary call": unaryCases, stream: streamCases })) {
  for (const [what, [script, expected]] of Object.entries({ ...eitherKind, ...cases })) {
    test(`both clients agree on a ${kind} that gets ${what}`, async (t) => {
      const clients = await clientsOf(t, () => script);
      const calls = clients.map((shop) => outcomeOf(kind === "stream" ? shop.watch("") : [shop.find("")]));
      const [ofFetch, ofHttp] = await Promise.all(calls);
      assert.deepEqual(ofFetch, ofHttp);
      assert.deepEqual(ofFetch, { ...ofFetch, ...expected });
    });
  }
}

test("with both clients, resumeStream outlasts a proxy's outage, but no error that would only repeat", async (t) => {
  const outages = [page(408), page(500), page(521), page(524), json(500, { message: "Internal server error" })];
  const lasting = [
    page(200),
    page(404),
    page(413),
    page(501),
    json(500, { code: "unknown" }),
    stream(failure({ "grpc-retry-pushback-ms": ["-1"] })),
  ];
  for (const script of [...outages, ...lasting]) {
    const pending: Script[] = [];
    for (const { watch } of await clientsOf(t, () => pending.pop() ?? stream(item, end))) {
      pending.push(script);
      const { items } = await outcomeOf(resumeStream(watch, () => "", { backoff: { baseMs: 1 } }));
      assert.deepEqual(items, outages.includes(script) ? ["a"] : [], `${script.status} ${String(script.body)}`);
    }
  }
});

test("with both clients, resumeStream outlasts a proxy's 404 page in a restart, but not a removed method", async (t) => {
  const removed = json(404, { code: "unimplemented" });
  for (const script of [page(404), json(404, { message: "no Route matched" }), removed]) {
    const pending: Script[] = [];
    for (const { watch } of await clientsOf(t, () => pending.shift() ?? stream(item, end))) {
      pending.splice(0, Infinity, stream(item), script, script);
      const { items } = await outcomeOf(resumeStream(watch, () => "", { backoff: { baseMs: 1 } }));
      assert.deepEqual(items, script === removed ? ["a"] : ["a", "a"], String(script.body));
    }
  }
});
