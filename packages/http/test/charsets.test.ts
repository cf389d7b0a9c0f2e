// JSON in another charset can be valid UTF-8, so only its `content-type` shows that it would be garbled.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { serverStream, service, unary } from "@pipit/core";
import { parseProto } from "@pipit/protobuf";
import { createServer } from "@pipit/server";
import { createFetchClient } from "../src/client.ts";
import { http } from "../src/index.ts";

const User = struct({ name: string });
const Users = service("t.Users", { add: unary(User, User), list: serverStream(User, User) });
const proto = parseProto(`syntax = "proto3"; package t; message User { string name = 1; }
  service Users { rpc Add(User) returns (User); rpc List(User) returns (stream User); }`);

const inGbk = Buffer.concat([Buffer.from('{"name":"'), Buffer.of(0xd2, 0xb6, 0xc7, 0xbf), Buffer.from('"}')]);
const inUtf8 = Buffer.from('{"name":"叶强"}');
const inProtobuf = Buffer.from("\n\x06叶强");
const enveloped = (flags: number, body: Buffer) => Buffer.concat([Buffer.of(flags, 0, 0, 0, body.length), body]);

const refused = ["; charset=GBK", ';CHARSET="gbk"', "; a=b; charset=GBK", "; charset=utf-8; charset=GBK"];
const accepted = ["; charset=utf-8", ";charset=UTF8", '; charset="utf-8"; a=b', "; a=b", "; x-charset=GBK"];

test("a server answers JSON in another charset with 415, before the handler runs", async () => {
  const names: string[] = [];
  await using server = createServer().handle(Users, { add: (user) => (names.push(user.name), user), async *list() {} });
  const { port } = await server.listen({ transport: http({ proto }) });
  const post = async (method: string, type: string, body: Buffer<ArrayBuffer>): Promise<string> => {
    const request = { method: "POST", headers: { "content-type": `application/${type}` }, body };
    const response = await fetch(`http://127.0.0.1:${port}/t.Users/${method}`, request);
    return `${response.status} ${await response.text()}`;
  };
  for (const parameters of refused) {
    assert.match(await post("Add", `json${parameters}`, inGbk), /^415 Unsupported charset "gbk"/i);
    assert.match(await post("List", `connect+json${parameters}`, enveloped(0, inGbk)), /^415 Unsupported charset/);
    assert.match(await post("Add", `grpc-web+json${parameters}`, enveloped(0, inGbk)), /^415 Unsupported charset/);
  }
  assert.equal(server.stats().calls.started, 0);
  for (const parameters of accepted) await post("Add", `json${parameters}`, inUtf8);
  // Some frameworks add their default charset to every type. It means nothing for Protobuf.
  await post("Add", "proto; charset=ISO-8859-1", inProtobuf);
  assert.deepEqual(names, Array(accepted.length + 1).fill("叶强"));
});

/** Starts a server that gives every request one response, and returns its URL. */
async function responding(t: TestContext, status: number, type: string, body: Buffer): Promise<string> {
  const server = createHttpServer((request, response) => {
    request.resume().on("end", () => response.writeHead(status, { "content-type": `application/${type}` }).end(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function connect(t: TestContext, target: string, transport = http()) {
  const client = createClient({ target, transport });
  t.after(() => client.close({ graceMs: 0 }));
  return client.service(Users);
}

const clients = {
  "http()": connect,
  "the fetch client": (_: TestContext, url: string) => createFetchClient(Users, { url }),
};
const user = { name: "叶强" };

for (const [name, clientOf] of Object.entries(clients)) {
  test(`${name} refuses a reply or a stream in another charset`, async (t) => {
    const error = { code: "internal", message: /Unsupported charset "GBK"/ };
    await assert.rejects(clientOf(t, await responding(t, 200, "json; charset=GBK", inGbk)).add(user), error);
    const stream = Buffer.concat([enveloped(0, inGbk), enveloped(2, Buffer.from("{}"))]);
    const { list } = clientOf(t, await responding(t, 200, "connect+json; charset=GBK", stream));
    await assert.rejects(list(user)[Symbol.asyncIterator]().next(), error);
    assert.deepEqual(await clientOf(t, await responding(t, 200, "json;charset=UTF-8", inUtf8)).add(user), user);
  });

  test(`${name} keeps the code of an error in another charset`, async (t) => {
    const url = await responding(t, 409, "json; charset=ISO-8859-1", Buffer.from('{"code":"already_exists"}'));
    await assert.rejects(clientOf(t, url).add(user), { code: "already_exists" });
  });
}

test("a client ignores the charset of a Protobuf reply", async (t) => {
  const url = await responding(t, 200, "proto; charset=ISO-8859-1", inProtobuf);
  assert.deepEqual(await connect(t, url, http({ proto, encoding: "proto" })).add(user), user);
});
