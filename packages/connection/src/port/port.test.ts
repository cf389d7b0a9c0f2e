import assert from "node:assert/strict";
import { test } from "node:test";
import type { ByteStream, ByteTransport, ListenOptions, Wire } from "@pipit/core";
import { openPort } from "./port.ts";

test("a shutdown waits for a rejected connection, and does not drain it again", async () => {
  const drains: [address: string, code: string | undefined][] = [];
  const closers: (() => void)[] = [];
  const wire: Wire = {
    protocol: "test",
    answersStrangers: true,
    recognises: () => true,
    serve({ peer }, options) {
      closers.push(() => options.onGone());
      return { drain: (why) => void drains.push([peer.address, why?.code]), destroy() {} };
    },
  };
  const listen: ByteTransport["listen"] = async (_, accept) => {
    for (const address of ["served", "rejected"]) accept({ peer: { address } } as ByteStream);
    return { address: "", host: "", port: 0, async close() {} };
  };
  const options = { acceptor: {}, maxConnections: 1 } as ListenOptions;
  const port = await openPort({ listen } as ByteTransport, [wire], { host: "", port: 0 }, options);
  const connectionsAtEnd = port.drain().then(() => port.connections);
  for (const close of closers) {
    await new Promise(setImmediate);
    close();
  }
  assert.equal(await connectionsAtEnd, 0);
  assert.deepEqual(drains, [
    ["rejected", "unavailable"],
    ["served", undefined],
  ]);
});
