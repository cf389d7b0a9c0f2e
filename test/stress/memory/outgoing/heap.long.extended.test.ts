// A client stops reading 600 MB of text, which is more than the smaller heaps and the container can hold.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { after, type TestContext, test } from "node:test";
import { createClient } from "pipit";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { memories, startMeasured } from "../measured-server.ts";
import { contractsOf, type Protocol, protocols } from "./contract.ts";

const program = await bundled(new URL("./heap-server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

const { Files, Feeds } = contractsOf(false);
const [callCount, bytes] = [800, 750_000];

/** Relays connections to a port. After `freeze`, it reads nothing from the server. */
async function startRelay(t: TestContext, port: number) {
  const sockets: Socket[] = [];
  const relay = createServer((client) => {
    const server = connect(port, "127.0.0.1").on("error", () => {});
    client
      .on("error", () => {})
      .pipe(server)
      .pipe(client);
    sockets.push(server);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.after(() => (relay.close(), sockets.forEach((socket) => socket.destroy())));
  return {
    port: (relay.address() as AddressInfo).port,
    freeze: () => sockets.forEach((socket) => socket.unpipe().pause()),
  };
}

function clientOf(t: TestContext, { transport, clientTransport = transport, scheme = "" }: Protocol, port: number) {
  const client = createClient({
    target: `${scheme}127.0.0.1:${port}`,
    transport: clientTransport(),
    retries: false,
    defaults: { timeoutMs: 600_000 },
    limits: { keepaliveMs: 600_000 },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}

for (const [memoryName, memory] of Object.entries(memories)) {
  for (const name of ["native", "gRPC", "HTTP/2"]) {
    for (const kind of ["replies", "stream items"]) {
      test(`${name}: a server with ${memoryName} survives a client that reads no ${kind}`, async (t) => {
        const protocol = protocols[name] as Protocol;
        const server = await startMeasured(t, program.path, [name, String(callCount)], memory);
        const relay = await startRelay(t, server.port);
        const frozen = clientOf(t, protocol, relay.port);
        // A Pipit client learns the server's limits and methods in the first exchanges.
        for (let i = 0; i < 2; i++) await frozen.call(Files.methods.write, { text: "" });
        relay.freeze();
        for (let i = 0; i < callCount; i++) {
          const call =
            kind === "replies"
              ? frozen.service(Files).read({ bytes })
              : frozen.service(Feeds).download({ bytes })[Symbol.asyncIterator]().next();
          call.catch(() => {});
        }
        const produced = clientOf(t, protocol, server.port).service(Files).write({ text: "wait" });
        // If the server has ended, that is the better error.
        await produced.catch(() => {});
        t.diagnostic(`peak ${Math.round((await server.report()).peakBytes / 2 ** 20)} MiB`);
        assert.deepEqual(await produced, { bytes: callCount });
      });
    }
  }
}
