// The names of exported requests and responses. `peers/protobuf/export.test.ts` shows them to protoc and buf.
import assert from "node:assert/strict";
import { test } from "node:test";
import { serverStream, type Service, service, string, struct, unary } from "pipit";
import * as z from "zod";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";

interface Options {
  readonly named?: object;
  readonly servicePrefix?: boolean;
  readonly files?: Readonly<Record<string, string>>;
}

function exported(contracts: readonly Service[], { named = {}, files = {}, servicePrefix = false }: Options = {}) {
  const names = new Map(Object.entries(named).map(([name, schema]) => [schema as unknown, name]));
  const read = (path: string) => (files[path] === undefined ? undefined : Buffer.from(files[path]));
  const result = protoFormat.exportFile({ contracts, names }, "a.proto", read, { servicePrefix });
  assert.deepEqual(result.problems, []);
  return result;
}

const rpcsOf = (text: string) => text.match(/(?<=rpc ).*(?=;)/g);

const named = { CreateUser: z.object({ name: z.string() }), User: struct({ id: string }) };
const createUser = unary(named.CreateUser, named.User);

test("a message that any rpc of its service shadows is fully qualified", () => {
  const contracts = [
    service("shop.Users", { createUser, user: serverStream(z.object({}), named.User) }),
    service("shop.Admin", { add: createUser }),
  ];
  const { text } = exported(contracts, { named });
  assert.deepEqual(rpcsOf(text), [
    "CreateUser(.shop.CreateUser) returns (.shop.User)",
    "User(UserRequest) returns (stream .shop.User)",
    "Add(CreateUser) returns (User)",
  ]);
  assert.equal(exported(contracts, { named, files: { "a.proto": text } }).text, text);
  assert.deepEqual(rpcsOf(exported([service("Users", { createUser })], { named }).text), [
    "CreateUser(.CreateUser) returns (User)",
  ]);
});

test("the comment of an rpc names the messages that are sent for its errors", () => {
  const [shared, GoneError, HTTPError] = [struct({ id: string }), struct({ id: string }), struct({ id: string })];
  const errors = { lost: shared, late: shared, gone: GoneError, httpError: HTTPError };
  const contracts = [service("shop.Users", { find: unary(shared, string, { errors }) })];
  const options = { named: { GoneError, HTTPError } };
  const { text } = exported(contracts, options);
  const listed = /Errors: (.*)/.exec(text)?.[1]?.split(", ");
  assert.deepEqual(listed, ["Lost", "Late", "Gone", "HTTPError"]);
  for (const name of listed) assert.ok(text.includes(`message ${name} {`), name);
  const earlier = text.replace("Errors: Lost", "Errors: FindRequest");
  assert.equal(exported(contracts, { ...options, files: { "a.proto": earlier } }).text, earlier);
});

test("an export repairs the shadowed types of an earlier export", () => {
  const contracts = [service("shop.Users", { createUser })];
  const { text } = exported(contracts, { named });
  const files = { "a.proto": text.replace(".shop.CreateUser", "CreateUser") };
  assert.equal(exported(contracts, { named, files }).text, text);
});

test("a new rpc qualifies the types that it shadows in hand-written rpcs, and changes no comment", () => {
  const files = {
    "user.proto": 'syntax = "proto3"; package shop; message User { string id = 1; }',
    "a.proto": `syntax = "proto3"; package shop.v1; import "user.proto";
service Users {
  rpc Watch /* {(User) */ ( shop . User ) returns (stream User // (User)
  );
}`,
  };
  const { text } = exported([service("shop.v1.Users", { user: unary(struct({}), struct({})) })], { files });
  assert.ok(text.includes("rpc Watch /* {(User) */ ( shop . User ) returns (stream .shop.User // (User)\n"), text);
});

const list = unary(z.object({ filter: z.object({}) }), z.array(z.string()));
const [Orders, Webhooks] = [service("shop.Orders", { list }), service("shop.Webhooks", { list })];

test("with the service prefix, unnamed requests and responses start with their service's name", () => {
  const Users = service("shop.Users", {
    add: unary(named.CreateUser, named.User, { errors: { taken: z.object({}) } }),
  });
  const { text, notes } = exported([Orders, Webhooks, Users], { named, servicePrefix: true });
  assert.deepEqual(rpcsOf(text), [
    "List(OrdersListRequest) returns (OrdersListResponse)",
    "List(WebhooksListRequest) returns (WebhooksListResponse)",
    "Add(CreateUser) returns (User)",
  ]);
  assert.match(text, /message WebhooksListRequestFilter [^]*message Taken /);
  assert.deepEqual(notes, []);
});

test("methods that share an unnamed codec share its message only without the service prefix", () => {
  const page = struct({ token: string });
  const contracts = ["shop.Orders", "shop.Webhooks"].map((name) => service(name, { list: unary(page, page) }));
  const plain = exported(contracts);
  assert.deepEqual([plain.text.match(/(?<=message )\w+/g), plain.notes], [["ListRequest"], []]);
  assert.deepEqual(rpcsOf(exported(contracts, { servicePrefix: true }).text), [
    "List(OrdersListRequest) returns (OrdersListResponse)",
    "List(WebhooksListRequest) returns (WebhooksListResponse)",
  ]);
});

test("the names in an existing file stay, whether or not its export had the service prefix", () => {
  for (const servicePrefix of [false, true]) {
    const { text } = exported([Orders, Webhooks], { servicePrefix });
    const again = exported([Orders, Webhooks], { files: { "a.proto": text }, servicePrefix: !servicePrefix });
    assert.deepEqual([again.text, again.notes], [text, []]);
  }
  const files = { "a.proto": exported([Orders]).text };
  assert.deepEqual(rpcsOf(exported([Orders, Webhooks], { files, servicePrefix: true }).text), [
    "List(ListRequest) returns (ListResponse)",
    "List(WebhooksListRequest) returns (WebhooksListResponse)",
  ]);
});

test("an export suggests the service prefix only for the numbered names that it would avoid", () => {
  assert.match(exported([Orders, Webhooks]).notes.join(), /^ListRequest2 and 1 more got a number.*--service-prefix$/);
  const twoNames = { order_line: struct({ a: string }), OrderLine: struct({ b: string }) };
  const contract = service("shop.Orders", { put: unary(twoNames.order_line, twoNames.OrderLine) });
  const { text, notes } = exported([contract], { named: twoNames });
  assert.deepEqual([rpcsOf(text), notes], [["Put(OrderLine) returns (OrderLine2)"], []]);
});
