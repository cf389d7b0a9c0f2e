import assert from "node:assert/strict";
import { test } from "node:test";
import { type Context, createClient, createServer, RpcError, tcp } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { thrift } from "pipit/thrift";
import { idl, proto, Unary } from "./sweep/uses/fixtures.ts";

for (const [protocol, transport] of Object.entries({
  native: tcp(),
  gRPC: grpc({ proto }),
  HTTP: http(),
  Thrift: thrift({ idl }),
  "dubbo://": dubbo({ protocol: "dubbo" }),
})) {
  test(`${protocol}: a reply fails with an error that is itself longer than the send limit`, async () => {
    const say = async () => ({ text: "a".repeat(100) });
    await using server = createServer({ limits: { maxSendMessageBytes: 50 }, onError() {} });
    const { port } = await server.handle(Unary, { say, wait: say }).listen({ transport });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport });
    await assert.rejects(client.service(Unary).say({ text: "" }), { code: "resource_exhausted" });
  });

  test(`${protocol}: an error arrives although its trailers are longer than the send limit`, async () => {
    const say = async (_: unknown, { trailers }: Context) => {
      trailers.set("note", "a".repeat(3_000));
      throw new RpcError("not_found", "No such text");
    };
    await using server = createServer({ limits: { maxSendMessageBytes: 2_000 }, onError() {} });
    const { port } = await server.handle(Unary, { say, wait: say }).listen({ transport });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport });
    await assert.rejects(client.service(Unary).say({ text: "" }), { code: "not_found" });
  });
}
