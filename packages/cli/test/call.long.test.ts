// `pipit call` over gRPC, Thrift and Dubbo.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { any, createServer, i32, i64, service, string, struct, tuple, u32, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { thrift } from "pipit/thrift";
import { modulesFolder } from "../peers/modules-folder.ts";
import { canonical, echoProto, echoServer } from "./echo-server.ts";
import { pipit } from "./pipit.ts";

const folder = modulesFolder();

test("call takes 64-bit ids in both JSON forms, and prints numbers where they are exact", async () => {
  await using server = await echoServer();
  const call = (text: string) => pipit(["call", server.address, "Echo/copy", text, "--idl", echoProto]);
  const rest = '"state":"unspecified","tags":[],"names":[]}';
  const large = `{"recordId":"18446744073709551615","hash":"7",${rest}`;
  for (const text of [
    '{"recordId":18446744073709551615,"hash":7}',
    '{"record_id":"18446744073709551615","hash":"7"}',
  ]) {
    assert.deepEqual(await call(text), { code: 0, out: large, errors: "" });
  }
  assert.equal((await call('{"recordId":"5"}')).out, `{"recordId":5,"hash":"0",${rest}`);
});

test("call takes the contract's form and ProtoJSON, and prints ProtoJSON with --protojson", async () => {
  await using server = await echoServer();
  const call = (...args: string[]) => pipit(["call", server.address, "echo.Echo/Copy", ...args]);
  const own = '{"state":"done","wait":1500,"names":[[1,"a"]],"choice":{"type":"text","value":"x"}}';
  const same = '{"state":"STATE_DONE","wait":"1.500s","names":{"1":"a"},"text":"x"}';
  assert.deepEqual(await call(same), await call(own));
  assert.match((await call(own)).out, /"state":"done".*"wait":1500.*"choice":\{"type":"text"/);
  assert.deepEqual(await call(same, "--protojson"), { code: 0, out: same, errors: "" });
  assert.deepEqual(JSON.parse((await call(JSON.stringify(canonical), "--protojson")).out), canonical);
  await call('{"at":"2024-01-02T03:04:05.123456Z"}');
  assert.equal(server.received.at(-1)?.at?.nanos, 123_456_000);

  const misspelt = await call('{"recordID":1}');
  assert.equal(misspelt.code, 2);
  assert.match(misspelt.errors, /^\$ has no field "recordID"/);
  assert.match((await call('{"record_id":1,"wait":"1m"}')).errors, /^As ProtoJSON: \$\.wait: expected a duration/);
  // The name of the second field is part of the first error's text.
  assert.match((await call('{"record_id":1,"record":2}')).errors, /^As ProtoJSON: \$\.record: /);
  assert.equal((await call(own, "--protojson")).code, 2);
});

test("call prints every digit of a Timestamp, and sends every digit or refuses the request", async () => {
  await using server = await echoServer();
  const call = (json: object) => pipit(["call", `grpc://${server.address}`, "Echo/copy", JSON.stringify(json)]);
  for (const fraction of ["000", "120", "123456", "000000001", "999999999"]) {
    for (const at of [`2024-01-02T03:04:05.${fraction}Z`, `1969-12-31T23:59:59.${fraction}Z`]) {
      assert.equal((JSON.parse((await call({ at })).out) as { at: string }).at, at);
    }
  }
  // ProtoJSON spells this state otherwise.
  assert.match((await call({ state: "done", at: "2024-01-02T03:04:05.123000Z" })).out, /05\.123Z/);
  const { code, errors } = await call({ state: "done", at: "2024-01-02T03:04:05.123456Z" });
  assert.equal(code, 2);
  assert.match(errors, /\$\.at would be cut to milliseconds/);
});

test("--protojson prints the bytes of an Any whose type it does not know, as grpcurl does", async () => {
  await using server = await echoServer({ reply: Uint8Array.of(82, 8, 10, 3, 120, 47, 89, 18, 1, 1) });
  const { out } = await pipit(["call", `grpc://${server.address}`, "Echo/Copy", "--protojson"]);
  assert.equal(out, '{"detail":{"@type":"x/Y","@value":"AQ=="}}');
});

test("call streams ProtoJSON in both directions", async () => {
  await using server = await echoServer();
  const args = ["call", `grpc://${server.address}`, "Echo/CopyAll", "-", "--protojson"];
  const result = await pipit(args, '{"record_id":1}\n\n{\n  "extra": {\n  }\n}\n{}\n');
  assert.deepEqual(result, { code: 0, out: '{"recordId":"1"}\n{"extra":{}}\n{}', errors: "" });
});

test("without a file, commands use gRPC reflection, also on a port that speaks the native protocol", async () => {
  await using server = await echoServer({ isShared: true });
  assert.match((await pipit(["call", server.address, "Echo/copy", '{"recordId":3}'])).out, /^\{"recordId":3,/);
  assert.match((await pipit(["template", server.address, "Echo/copy"])).out, /"recordId": 0/);
  assert.match((await pipit(["describe", server.address])).out, /service\("echo\.Echo"/);
  await using closed = await echoServer({ reflection: false });
  const refused = await pipit(["call", closed.address, "Echo/copy"]);
  assert.equal(refused.code, 2);
  assert.match(refused.errors, /does not support gRPC reflection/);
});

test("a generated module implies its protocol, and needs no .proto", async () => {
  await using server = await echoServer();
  const module = join(folder, "echo.gen.ts");
  await pipit(["generate", echoProto, "--out", module]);
  const call = (...args: string[]) => pipit(["call", server.address, "Echo/copy", ...args, "--contract", module]);
  assert.match((await call('{"recordId":3,"state":"done"}')).out, /^\{"recordId":"3","hash":"0","state":"done"/);
  assert.deepEqual(JSON.parse((await call(JSON.stringify(canonical), "--protojson")).out), canonical);
});

test("call carries 64-bit ids over Thrift, also in exceptions", async () => {
  const idl = join(folder, "ids.thrift");
  writeFileSync(idl, "exception Bad { 1: i64 id } service Ids { i64 next(1: i64 id) throws (1: Bad bad) }");
  const Id = struct({ id: i64 });
  await using server = createServer().handle(service("Ids", { next: unary(Id, i64, { errors: { bad: Id } }) }), {
    next({ id }, context) {
      if (id < 0n) throw context.error("bad", { id });
      return id + 1n;
    },
  });
  const { port } = await server.listen({ port: 0, transport: thrift({ idl }) });
  const call = (id: string) => pipit(["call", `127.0.0.1:${port}`, "Ids/next", `{"id":${id}}`, "--idl", idl]);
  assert.equal((await call("1")).out, "2");
  assert.equal((await call("9007199254740992")).out, '"9007199254740993"');
  const module = join(folder, "ids.gen.ts");
  await pipit(["generate", idl, "--out", module]);
  assert.equal((await pipit(["call", `127.0.0.1:${port}`, "Ids/next", '{"id":1}', "--contract", module])).out, '"2"');
  const url = ["call", `thrift://127.0.0.1:${port}`, "Ids/next", '{"id":1}'];
  assert.equal((await pipit([...url, "--idl", idl])).out, "2");
  assert.match((await pipit(url)).errors, /Thrift has no reflection/);
  assert.match((await call("-1")).errors, /\{"id":-1\}/);
  assert.match((await call("-9007199254740993")).errors, /\{"id":"-9007199254740993"\}/);
});

for (const [scheme, protocol] of [
  ["dubbo", "dubbo"],
  ["tri", "triple"],
] as const) {
  test(`call makes generic calls to ${scheme}://, with a version and a group`, async () => {
    const Users = service("org.acme.Users", {
      find: unary(tuple([i32, string]), struct({ name: string })),
      next: unary(i64, i64),
      count: unary(struct({}), any),
    });
    await using server = createServer().handle(Users, {
      find: ([id, region]) => ({ name: `${id} of ${region}` }),
      next: (id) => id + 1n,
      count: () => 3,
    });
    const { port } = await server.listen({ port: 0, transport: dubbo({ protocol, version: "2", group: "g" }) });
    const call = (query: string, method: string, ...args: string[]) =>
      pipit(
        ["call", `${scheme}://127.0.0.1:${port}/org.acme.Users?${query}`, `org.acme.Users/${method}`, ...args],
        "[]",
      );
    const found = await call("version=2&group=g", "find", '[7,"eu"]');
    assert.deepEqual(found, { code: 0, out: '{"name":"7 of eu"}', errors: "" });
    assert.equal((await call("version=2&group=g", "next", "[9007199254740994]")).out, '"9007199254740995"');
    assert.equal((await call("version=2&group=g", "count", "-")).out, "3");
    const rounded = await call("version=2&group=g", "next", "[12345678901234567.89]");
    assert.match(rounded.errors, /^12345678901234567\.89 would be sent as 12345678901234568\. .* quote it/);
    assert.equal((await call("version=1&group=g", "count", "[]")).code, 1);
    assert.match((await call("", "find", "7")).errors, /^Without --idl or --contract/);
    assert.match((await call("", "count", "[]", "--protojson")).errors, /^--protojson needs gRPC/);
  });
}

test("call and describe learn a method's maxRequestBytes from reflection", async () => {
  const options = { maxRequestBytes: 6e6 };
  const Uploads = service("test.Uploads", { put: unary(string, u32, options) });
  await using server = createServer({ reflection: true }).handle(Uploads, { put: (text) => text.length });
  const address = `127.0.0.1:${(await server.listen()).port}`;
  const result = await pipit(["call", address, "Uploads/put", "-"], JSON.stringify("x".repeat(5e6)));
  assert.deepEqual(result, { code: 0, out: "5000000", errors: "" });
  assert.match((await pipit(["describe", address])).out, /put: unary\(string, u32, \{ maxRequestBytes: 6000000 \}\)/);
});
