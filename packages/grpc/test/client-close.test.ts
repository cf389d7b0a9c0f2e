import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { serverStream, service } from "@pipit/core";
import { parseProto } from "@pipit/protobuf";
import { grpc } from "../src/index.ts";

const Text = struct({ text: string });
const Feed = service("Feed", { items: serverStream(Text, Text) });
const proto = parseProto(`syntax = "proto3";
  message Text { string text = 1; }
  service Feed { rpc Items(Text) returns (stream Text); }`);

test("a reset stream whose compressed items wait for their reader does not outlive its client", async (t) => {
  // A text of 2 MiB. Five such items arrive in one DATA frame.
  const item = gzipSync(Buffer.concat([Buffer.of(0x0a, 0x80, 0x80, 0x80, 1), Buffer.alloc(2 ** 21, "x")]));
  const message = Buffer.concat([Buffer.of(1, 0, 0, item.length >> 8, item.length), item]);
  const server = createServer((_request, response) => {
    response.writeHead(200, { "content-type": "application/grpc", "grpc-encoding": "gzip" });
    response.write(Buffer.alloc(5 * message.length, message), () => response.stream.destroy(new Error("reset")));
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createClient({ target, transport: grpc({ proto }) });
  const onEnd = t.mock.fn();
  const items = client.service(Feed).items({ text: "" }, { onEnd });
  await Promise.allSettled([items[Symbol.asyncIterator]().next()]);
  await client.close({ graceMs: 0 });
  assert.equal(onEnd.mock.callCount(), 1);
});
