// A call that waits decodes its request later, when the socket's read buffer has other bytes.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { ByteStream, ByteTransport } from "@pipit/core";
import { tcpStreams } from "@pipit/transport-tcp";
import { createHttpTransport } from "../../src/http.ts";
import { createShop, json } from "./adapters.ts";

const body = json("a request that waits");

/** Lends each part of a read in a buffer of its own, and overwrites it afterwards. */
function lending(split: (chunk: Buffer) => Buffer[]): ByteTransport {
  const tcp = tcpStreams();
  function lend(stream: ByteStream): ByteStream {
    const start = stream.start.bind(stream);
    stream.start = (handler) => {
      const onData = (chunk: Uint8Array): void => {
        for (const part of split(Buffer.from(chunk)).filter(({ length }) => length > 0)) {
          const bytes = new Uint8Array(part);
          if (handler.onBorrowed === undefined) handler.onData(bytes);
          else {
            handler.onBorrowed(bytes);
            bytes.fill(0xff);
          }
        }
      };
      start({
        onData,
        onDrain: () => handler.onDrain(),
        onEnd: () => handler.onEnd(),
        onClose: (error) => handler.onClose(error),
      });
    };
    return stream;
  }
  return { ...tcp, listen: (where, accept, options) => tcp.listen(where, (stream) => accept(lend(stream)), options) };
}

const reads: Record<string, (chunk: Buffer) => Buffer[]> = {
  "shares a read with its frame header": (chunk) => [chunk],
  "is alone in a read"(chunk) {
    const at = chunk.indexOf(body);
    const end = at + body.length;
    return at < 0 ? [chunk] : [chunk.subarray(0, at), chunk.subarray(at, end), chunk.subarray(end)];
  },
};

for (const [name, split] of Object.entries(reads)) {
  test(`over HTTP/2, a call that waits for identify keeps a request that ${name}`, async (t) => {
    const server = createShop(t, { server: { identify: () => setImmediate("ada") } });
    const { port } = await server.listen({ host: "127.0.0.1", transport: createHttpTransport(lending(split)) });
    const session = connect(`http://127.0.0.1:${port}`).on("error", () => undefined);
    t.after(() => session.destroy());
    // The first bytes of a connection are copied, to recognize its protocol.
    await once(session, "remoteSettings");
    const headers = { "content-type": "application/json", "content-length": body.length };
    const stream = session.request({ ...headers, ":method": "POST", ":path": "/shop.Shop/echo" }).end(body);
    assert.equal(await text(stream), body);
  });
}
