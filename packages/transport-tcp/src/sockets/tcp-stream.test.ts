import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { test } from "node:test";
import type { StreamPeer } from "@pipit/core";
import { isNode } from "../support/builtin.ts";
import { TcpStream } from "./tcp-stream.ts";

test("sentBytes shows the progress of a long write", { skip: !isNode }, async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [[reader]] = (await Promise.all([once(server, "connection"), once(socket, "connect")])) as [[Socket], unknown];
  const stream = new TcpStream(socket, { address: "test" } as StreamPeer);
  try {
    stream.write(new Uint8Array(128e6));
    const before = stream.sentBytes ?? Number.NaN;
    let received = 0;
    await new Promise<void>((resolve) => reader.on("data", ({ length }) => (received += length) > before && resolve()));
    assert.equal(stream.unsentBytes, 128e6);
    assert.ok((stream.sentBytes ?? 0) >= received && received > before);
  } finally {
    stream.destroy();
    reader.destroy();
    server.close();
  }
});
