// Envoy withholds connection credit for what its callers have not read, so the manual's windows must leave room for that.
import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bytes, createClient, createServer, serverStream, service, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { startEnvoy } from "../../../../../tooling/envoy.ts";
import { freePort } from "../../../../../tooling/free-port.ts";
import { manualConfig } from "./configurations.ts";

const proto = parseProto(`syntax = "proto3"; package test;
  message Empty {}
  message Chunk { bytes data = 1; }
  service Files {
    rpc Get (Empty) returns (Chunk);
    rpc Download (Empty) returns (stream Chunk);
  }`);
const Chunk = struct({ data: bytes });
const Files = service("test.Files", { get: unary(struct({}), Chunk), download: serverStream(struct({}), Chunk) });
const chunk = { data: new Uint8Array(256 * 1024) };

test("under the manual's configuration, paused streams block no other caller", { timeout: 300_000 }, async (t) => {
  let produced = 0;
  const server = createServer().handle(Files, {
    get: () => chunk,
    async *download() {
      for (let i = 0; i < 200; i++, produced++) yield chunk;
    },
  });
  t.after(() => server.close({ graceMs: 0 }));
  const transport = grpc({ proto });
  const listener = await server.listen({ host: "127.0.0.1", transport });
  const port = await freePort();
  const envoy = await startEnvoy(manualConfig(port, [listener.port]));
  t.after(() => envoy.stop());
  const connect = () => {
    const client = createClient({ target: `127.0.0.1:${port}`, transport });
    t.after(() => client.close({ graceMs: 0 }));
    return client.service(Files);
  };
  const [paused, other] = [connect(), connect()];

  await Promise.all(Array.from({ length: 40 }, () => paused.download({})[Symbol.asyncIterator]().next()));
  // The handlers stop once every buffer on the way is full.
  for (let before = -1; produced > before; await sleep(1000)) before = produced;
  assert.equal((await other.get({}, { timeoutMs: 60_000 })).data.length, chunk.data.length);
});
