import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { getDefaultHighWaterMark, setDefaultHighWaterMark } from "node:stream";
import { test } from "node:test";
import { createClient, createServer, service, string, struct, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { fakeClock, memory } from "pipit/testing";

const Text = struct({ text: string });
const Echo = service("t.Echo", { say: unary(Text, Text, { compress: true }) });
const proto = parseProto(`syntax = "proto3"; package t;
  message Text { string text = 1; } service Echo { rpc Say(Text) returns (Text); }`);
const transports = {
  native: tcp(),
  gRPC: grpc({ proto }),
  "HTTP/1.1": http(),
  "HTTP/2": http({ httpVersion: "2" }),
};
const unlimited = [
  { maxReceiveMessageBytes: Infinity },
  { maxStreams: Infinity },
  { maxControlFramesPerCall: Infinity },
  { connectionWindowBytes: Infinity, maxProcessUnreadBytes: Infinity },
];
/** Long enough after compression to be decompressed by zlib. */
const long = { text: randomBytes(50_000).toString("hex") };

for (const [protocol, transport] of Object.entries(transports)) {
  for (const limits of unlimited) {
    test(`${protocol}: calls succeed with Infinity for ${Object.keys(limits).join(" and ")}`, async () => {
      await using server = createServer({ limits }).handle(Echo, { say: (request) => request });
      const { port } = await server.listen({ transport });
      await using client = createClient({ target: `127.0.0.1:${port}`, transport, limits, retries: false });
      // A connection's first call is sent before the peer's settings arrive.
      for (let count = 0; count < 3; count++) assert.deepEqual(await client.service(Echo).say(long), long);
    });
  }
}

test("a server whose id is too long for the preface answers calls, and keeps its whole id", async () => {
  const id = "€".repeat(50);
  const transport = memory();
  await using server = createServer({ id }).handle(Echo, { say: (request) => request });
  await server.listen({ transport });
  await using client = createClient({ target: transport.address, transport });
  assert.deepEqual(await client.service(Echo).say({ text: "a" }), { text: "a" });
  assert.equal(server.id, id);
});

test("long replies arrive after the application has raised Node's high-water mark", async (t) => {
  const usualBytes = getDefaultHighWaterMark(false);
  setDefaultHighWaterMark(false, 1024 * 1024);
  t.after(() => setDefaultHighWaterMark(false, usualBytes));
  const pem = (name: string) =>
    readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${name}`, import.meta.url));
  const Files = service("t.Files", { get: unary(string, string) });
  // The clock stands still, so no keepalive ping resumes a stalled connection.
  const clock = fakeClock();
  await using server = createServer({ clock }).handle(Files, { get: (letter) => letter.repeat(2e6) });
  const { port } = await server.listen({
    transport: tcp({ tls: { cert: pem("server.pem"), key: pem("server.key") } }),
  });
  const transport = tcp({ tls: { ca: pem("authority.pem"), serverName: "localhost" } });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport, clock });
  const { get } = client.service(Files);
  for (const reply of await Promise.all([get("a"), get("b")])) assert.equal(reply.length, 2e6);
});
