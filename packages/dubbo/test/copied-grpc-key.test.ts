// A `grpc()` client's idempotency key, after a Java service or a proxy has passed the request's headers on.
import assert from "node:assert/strict";
import { once } from "node:events";
import {
  connect,
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createClient, createServer, memoryReplyStore, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";

const proto = parseProto(`syntax = "proto3"; package t;
  message Text { string text = 1; }
  service Bank { rpc Pay(Text) returns (Text); rpc Charge(Text) returns (Text); rpc Read(Text) returns (Text); }`);
const Text = struct({ text: string });
const Bank = service("t.Bank", {
  pay: unary(Text, Text, { idempotency: "once" }),
  charge: unary(Text, Text, { idempotency: "once" }),
  read: unary(Text, Text),
});
const fromJava = { "tri-consumer-appname": "store" };

/** The request headers that a `grpc()` client sends. */
async function headersOf(method: "pay" | "read", metadata: Record<string, string> = {}): Promise<IncomingHttpHeaders> {
  let seen: IncomingHttpHeaders = {};
  await using server = createHttp2Server().on("stream", (stream: ServerHttp2Stream, headers) => {
    seen = headers;
    stream.respond({ "content-type": "application/grpc", "grpc-status": "5" }, { endStream: true });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await using client = createClient({ target, transport: grpc({ proto }) });
  await assert.rejects(client.service(Bank)[method]({ text: "" }, { metadata }), { code: "not_found" });
  return seen;
}

/** Sends `headers` twice to a method of a server that accepts calls without a key, and counts the handler's runs. */
async function runsOf(method: "Pay" | "Charge", headers: IncomingHttpHeaders): Promise<number> {
  let runs = 0;
  const run = (): { text: string } => ({ text: String(++runs) });
  await using server = createServer({ replyStore: memoryReplyStore(), strict: { except: ["once-key"] } });
  server.handle(Bank, { pay: run, charge: run, read: run });
  const { port } = await server.listen({ transport: grpc({ proto }) });
  const session = connect(`http://127.0.0.1:${port}`);
  for (let i = 0; i < 2; i++) {
    const stream = session.request({ ...headers, ":authority": `127.0.0.1:${port}`, ":path": `/t.Bank/${method}` });
    await once(stream.resume().end(new Uint8Array(5)), "close");
  }
  session.close();
  return runs;
}

test("a key that Java copies from a grpc() client counts as no key", async () => {
  const copied = { ...(await headersOf("pay")), ...fromJava };
  assert.deepEqual([await runsOf("Charge", copied), await runsOf("Pay", copied)], [2, 2]);
  assert.equal(await runsOf("Charge", { ...copied, "pipit-key": "set by Java" }), 1);
});

test("a grpc() client keeps its key behind a proxy that rewrites the path", async () => {
  assert.equal(await runsOf("Charge", await headersOf("pay")), 1);
});

test("a grpc() client that passes Java's application name on keeps its key, until Java copies it", async () => {
  const headers = await headersOf("pay", fromJava);
  assert.equal(await runsOf("Pay", headers), 1);
  assert.equal(await runsOf("Pay", { ...headers, "tri-consumer-appname": "other" }), 2);
  // The call has returned to the application that it came from.
  assert.equal(await runsOf("Charge", headers), 2);
});

test("a grpc() call without a key has no headers to recognize a copy by", async () => {
  const names = Object.keys(await headersOf("read", fromJava)).filter((name) => name.startsWith("pipit-"));
  assert.deepEqual(names, ["pipit-retries"]);
});
