import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { EventEmitter, on } from "node:events";
import { type TestContext, test } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { oneway, service, unary } from "@pipit/core";
import { createServer, type ServerOptions } from "@pipit/server";
import { parseThrift, thriftUdp } from "@pipit/thrift";

const idl = parseThrift("service Log { oneway void add(1: string text), string last(1: string text) }");
const Text = struct({ text: string });
const Log = service("Log", { add: oneway(Text), last: unary(Text, string) });

/** Starts a server. `next` resolves with the text of its next call, or the reason why it dropped a datagram. */
async function start(t: TestContext, options: ServerOptions = {}) {
  const events = new EventEmitter();
  const seen = on(events, "seen");
  const observer = { unknownMethod: ({ message }: { message: string }) => void events.emit("seen", message) };
  const server = createServer({ observer, ...options }).handle(Log, {
    add: ({ text }) => (events.emit("seen", text), text === "hangs" ? new Promise(() => undefined) : undefined),
    last: () => "",
  });
  const { port } = await server.listen({ transport: thriftUdp({ idl }) });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: thriftUdp({ idl }) });
  t.after(() => client.close().then(() => server.close({ graceMs: 0 })));
  return { port, log: client.service(Log), next: async () => (await seen.next()).value?.[0] as string };
}

test("a client refuses what a datagram cannot carry, and sends the rest", async (t) => {
  const { log, next } = await start(t);
  await assert.rejects(log.last({ text: "" }), /only oneway functions; use TCP for Log\/last/);
  await assert.rejects(log.add({ text: "a".repeat(65_000) }), /limit is 65000.*use TCP/);
  await assert.rejects(log.add({ text: "" }, { metadata: { a: "b" } }), /cannot carry metadata/);
  await log.add({ text: "a".repeat(64_980) });
  assert.equal((await next()).length, 64_980);
});

test("a server reports each datagram that it drops, and keeps running", async (t) => {
  const { port, log, next } = await start(t, { limits: { maxStreams: 1 } });
  const socket = createSocket("udp4");
  t.after(() => socket.close());
  for (const [bytes, reason] of [
    ["", /not an unframed Thrift call/],
    ["\x82\x41\x01\x03add\x00", /not an unframed Thrift call/],
    ["\x82\x81\x01\x03sub\x00", /No function sub here/],
    ["\x82\x81\x01\x01\xff\x00", /./],
    ["\x82\x21\x01\x04last\x00", /use TCP for last/],
    ['[1,"add",4,0,{}]', /JSON protocol is not supported/],
  ] as const) {
    socket.send(Buffer.from(bytes, "latin1"), port, "127.0.0.1");
    assert.match(await next(), reason);
  }
  await log.add({ text: "hangs" });
  assert.equal(await next(), "hangs");
  await log.add({ text: "one too many" });
  assert.match(await next(), /limits.maxStreams/);
});

test("authenticate is asked for each datagram", async (t) => {
  let count = 0;
  const { log, next } = await start(t, { authenticate: () => (count++ === 0 ? Promise.reject(new Error("No")) : "a") });
  await log.add({ text: "rejected" });
  await log.add({ text: "accepted" });
  assert.equal(await next(), "accepted");
});
