// The names of exported requests and responses. `peers/protobuf/export.test.ts` shows them to protoc and buf.
import assert from "node:assert/strict";
import { test } from "node:test";
import { serverStream, type Service, service, string, struct, unary } from "pipit";
import * as z from "zod";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";

interface Options {
  readonly named?: object;
  readonly files?: Readonly<Record<string, string>>;
}

function exported(contracts: readonly Service[], { named = {}, files = {} }: Options = {}) {
  const names = new Map(Object.entries(named).map(([name, schema]) => [schema as unknown, name]));
  const read = (path: string) => (files[path] === undefined ? undefined : Buffer.from(files[path]));
  const result = protoFormat.exportFile({ contracts, names }, "a.proto", read);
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
