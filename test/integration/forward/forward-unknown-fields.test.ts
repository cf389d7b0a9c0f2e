// Only the fields that a gateway's contract declares pass `forward`, in both directions.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  any,
  array,
  bytes,
  createClient,
  createServer,
  forward,
  implicit,
  issuesOf,
  map,
  message,
  optional,
  record,
  RpcError,
  type Server,
  serverStream,
  service,
  set,
  string,
  struct,
  tcp,
  type Transport,
  unary,
  union,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import * as z from "zod";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

async function connect(t: TestContext, server: Pick<Server, "listen" | "close">, transport: Transport) {
  const client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client;
}

const Query = message({ tenant: implicit(string) });
const Public = service("test.Projects", { get: unary(Query, message({ name: implicit(string) })) });
const Private = service("test.Projects", {
  get: unary(Query, message({ name: implicit(string), secret: implicit(string) })),
});
const other = [...Buffer.from("other")];
const proto = (reply: string) =>
  parseProto(`syntax = "proto3"; package test; service Projects { rpc Get(Q) returns (R); }
    message Q { string tenant = 1; } message R { string name = 1; ${reply} }`);
const idl = (reply: string) =>
  parseThrift(`namespace * test
    struct Q { 1: string tenant } struct R { 1: string name, ${reply} } service Projects { R get(1: Q q) }`);

for (const [name, ofBackend, ofGateway, tenantField] of [
  ["gRPC", grpc({ proto: proto("string secret = 2;") }), grpc({ proto: proto("") }), [0x0a, 5, ...other]],
  ["Thrift", thrift({ idl: idl("2: string secret") }), thrift({ idl: idl("") }), [11, 0, 1, 0, 0, 0, 5, ...other]],
] as const) {
  test(`a page cannot replace a checked field, or read an undeclared one, through $unknown [${name}]`, async (t) => {
    const backend = createServer().handle(Private, { get: ({ tenant }) => ({ name: tenant, secret: "hash" }) });
    const { port: backendPort } = await backend.listen({ transport: ofBackend });
    const client = createClient({ target: `127.0.0.1:${backendPort}`, transport: ofGateway });
    const projects = forward(client, Public);
    const gateway = createServer().handle(Public, {
      get: (query, context) => projects.get({ ...query, tenant: "mine" }, context),
    });
    t.after(() => Promise.all([gateway, client, backend].map((end) => end.close({ graceMs: 0 }))));
    const { port } = await gateway.listen({ transport: http() });
    const response = await fetch(`http://127.0.0.1:${port}/test.Projects/get`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ $unknown: Buffer.from(tenantField).toString("base64") }),
    });
    assert.deepEqual(await response.json(), { name: "mine" });
  });
}

test("unknown fields are removed at any depth of requests, items and error data, and user data stays", async (t) => {
  const Leaf = message({ n: implicit(string) });
  const Tree = struct({
    list: array(Leaf),
    byName: map(string, Leaf),
    group: set(Leaf),
    choice: optional(union({ leaf: Leaf, $unknown: bytes })),
    java: any,
    labels: record(string),
  });
  const Trees = service("test.Trees", { grow: serverStream(Tree, Tree, { errors: { felled: Tree } }) });
  const tree = (leaf: { n: string }, value: Uint8Array) => ({
    list: [{ n: "plain" }, leaf],
    byName: new Map([["a", leaf]]),
    group: new Set([leaf]),
    choice: { type: "$unknown" as const, value },
    java: [leaf],
    labels: { $unknown: "text", type: "$unknown", value: "text" },
  });
  const full = tree({ n: "a", $unknown: Uint8Array.of(1) } as { n: string }, Uint8Array.of(1));
  const declared = tree({ n: "a" }, new Uint8Array());
  const requests: unknown[] = [];
  const backend = createServer().handle(Trees, {
    async *grow(request, { error }) {
      requests.push(request);
      yield full;
      throw error("felled", full);
    },
  });
  const gateway = createServer().handle(Trees, forward(await connect(t, backend, tcp()), Trees));
  const { items, error } = await collect((await connect(t, gateway, tcp())).service(Trees).grow(full));
  assert.deepEqual([requests, items, error?.data], [[declared], [declared], declared]);
});

test("a class instance with a field that the schema drops is not forwarded", async (t) => {
  const Orders = service("test.Orders", { find: unary(struct({ id: string }), string) });
  const backend = await connect(t, createServer().handle(Orders, { find: () => "found" }), tcp());
  const orders = forward(backend, Orders);
  class Scoped {
    id = "1";
    tenant = "mine";
  }
  const errors: unknown[] = [];
  const gateway = createServer({ onError: (error) => errors.push(error) });
  gateway.handle(Orders, { find: (_, context) => orders.find(new Scoped(), context) });
  const { code } = await failure((await connect(t, gateway, tcp())).service(Orders).find({ id: "1" }));
  assert.equal(code, "internal");
  assert.match(String(errors[0]), /drops the field "tenant"/);
});

const otherDetail = { typeUrl: "type.googleapis.com/google.rpc.Help", value: Uint8Array.of(1) };
const Why = message({ why: implicit(string) });
const WhyAndSecret = message({ why: implicit(string), secret: implicit(string) });
const errorsProto = (field: string) =>
  parseProto(`syntax = "proto3"; package test; service Projects { rpc Get(Q) returns (stream Q); }
    message Q { string tenant = 1; } message NoAccess { string why = 1; ${field} }`);
/** A stream, since Triple sends the error of a unary call as a Java exception, and not as a detail. */
const denying = (errors: Record<string, typeof Why | typeof WhyAndSecret>) =>
  service("test.Projects", { get: serverStream(Query, Query, { errors }) });
type Denying = ReturnType<typeof denying>;

/** Returns the error that a caller gets through a gateway with `contract`, from a backend whose error has a secret. */
async function forwardedError(t: TestContext, contract: Denying, ofBackend: Transport, ofGateway: Transport) {
  const backend = createServer().handle(denying({ no_access: WhyAndSecret }), {
    get(_, { error }) {
      const { code, message: text, data } = error("no_access", { why: "no", secret: "hash" });
      throw new RpcError(code, text, { error: "no_access", data, details: [otherDetail] });
    },
  });
  const { port } = await backend.listen({ transport: ofBackend });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: ofGateway });
  t.after(() => Promise.all([client, backend].map((end) => end.close({ graceMs: 0 }))));
  const gateway = createServer().handle(contract, forward(client, contract));
  return failure((await connect(t, gateway, tcp())).service(contract).get({}).next());
}

for (const [name, ofBackend, ofGateway] of [
  ["gRPC", grpc({ proto: errorsProto("string secret = 2;") }), grpc({ proto: errorsProto("") })],
  ["HTTP", http(), http()],
  ["Triple", dubbo(), dubbo()],
] as const) {
  test(`the details of a declared error do not hold the backend's bytes of it [${name}]`, async (t) => {
    const { error, data, details, metadata } = await forwardedError(
      t,
      denying({ no_access: Why }),
      ofBackend,
      ofGateway,
    );
    assert.deepEqual([error, data, details], ["no_access", { why: "no" }, [otherDetail]]);
    assert.equal(metadata?.get("grpc-status-details-bin"), undefined);
  });

  test(`an error that only the backend declares does not pass in the details [${name}]`, async (t) => {
    const { error, data, details } = await forwardedError(t, denying({}), ofBackend, ofGateway);
    assert.deepEqual([error, data, details], [undefined, undefined, [otherDetail]]);
  });
}

test("of the details that no contract declares, only gRPC's standard ones pass", async (t) => {
  const types = [
    "test.RiskReport",
    "test.google.rpc.Help",
    "google.rpc.DebugInfo",
    "google.rpc.Status",
    "google.rpc.Help",
  ];
  const details = types.map((type) => ({ ...otherDetail, typeUrl: `type.googleapis.com/${type}` }));
  const get = () => Promise.reject(new RpcError("failed_precondition", "Declined", { details }));
  const backend = await connect(t, createServer().handle(Public, { get }), grpc({ proto: proto("") }));
  const gateway = await connect(t, createServer().handle(Public, forward(backend, Public)), http());
  const error = await failure(gateway.service(Public).get({}));
  assert.deepEqual([error.serverMessage, error.details], ["Declined", [otherDetail]]);
});

test("a page does not learn the name of an error that the method does not declare", async (t) => {
  const server = createServer().handle(Public, {
    get() {
      throw new RpcError("permission_denied", "No", { error: "fraudSuspected" });
    },
  });
  const { port } = await server.listen({ transport: http() });
  t.after(() => server.close({ graceMs: 0 }));
  let headers = "";
  const { get } = createFetchClient(Public, {
    url: `http://127.0.0.1:${port}`,
    async fetch(url, init) {
      const response = await fetch(url, init);
      headers = [...response.headers].join();
      return response;
    },
  });
  await assert.rejects(get({ tenant: "" }), { code: "permission_denied" });
  assert.doesNotMatch(headers, /fraud/);
});

test("a declared error's detail is removed although it was not decoded, but validation issues are not", async (t) => {
  const errors = { noAccess: Why, badRequest: Why };
  const contract = (request: z.ZodString) => service("test.Projects", { get: unary(request, string, { errors }) });
  const details = [{ typeUrl: "type.googleapis.com/test.NoAccess", value: Uint8Array.of(255) }, otherDetail];
  const get = () => Promise.reject(new RpcError("not_found", "No", { details }));
  const backend = await connect(t, createServer().handle(contract(z.string().min(1)), { get }), tcp());
  const Lenient = contract(z.string());
  const gateway = createServer().handle(Lenient, forward(backend, Lenient));
  const projects = (await connect(t, gateway, tcp())).service(Lenient);
  assert.deepEqual((await failure(projects.get("a"))).details, [otherDetail]);
  assert.equal(issuesOf(await failure(projects.get(""))).length, 1);
});
