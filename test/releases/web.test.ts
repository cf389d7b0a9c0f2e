import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { WebCommand } from "./programs/web-client.ts";
import type { Ports } from "./programs/web-server.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, peer, type Release } from "./sources.ts";

/* Processes of the peer release and of today call each other over HTTP, WebSocket and UDP. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

const ports = {} as Record<Release, Ports>;
const clients = {} as Record<Release, RunningProgram>;
for (const release of [peer, "today"] as const) {
  ports[release] = (await releases.start(release, "web-server")).last as Ports;
  clients[release] = await releases.start(release, "web-client");
}

const ways: readonly (readonly [WebCommand["transport"], keyof Ports])[] = [
  ["fetch", "http"],
  ["fetch", "mounted"],
  ["HTTP/1.1", "http"],
  ["HTTP/1.1", "mounted"],
  ["HTTP/2", "http"],
  ["WebSocket", "http"],
  ["WebSocket", "mounted"],
  ["UDP", "udp"],
  ["encrypted UDP", "encryptedUdp"],
];
const day = "2030-01-31T12:00:00.000Z";

for (const [client, server] of pairs) {
  for (const [transport, listener] of ways) {
    test(`${transport}: a client of ${client} calls the ${listener} listener of ${server}`, async () => {
      assert.deepEqual(await clients[client].request({ transport, port: ports[server][listener] }), {
        echo: true,
        signUp: { name: "Åda", day, visits: "12n" },
        invalid: { code: "invalid_argument" },
        untyped: { list: [1, "two", null], day },
        refuse: { code: "failed_precondition", error: "soldOut", data: { left: 3 } },
        greet: "Hello, ada",
        once: true,
        noted: "noted",
        items: transport.endsWith("UDP") ? [] : [1, 2, 3],
      });
    });
  }
}

for (const [client, server] of pairs) {
  for (const transport of ["fetch", "HTTP/1.1"] as const) {
    test(`${transport}: an undefined property from a client of ${client} is absent in a handler of ${server}`, async () => {
      assert.deepEqual(await clients[client].request({ transport, port: ports[server].http, isPatch: true }), ["name"]);
    });
  }
}

for (const [client, server] of pairs) {
  for (const [transport, listener] of ways.filter(([name]) => /^(?:HTTP|WebSocket)/.test(name))) {
    test(`${transport}: a client of ${client} streams requests to the ${listener} listener of ${server}`, async () => {
      const results = await clients[client].request({ transport, port: ports[server][listener], isUpload: true });
      assert.deepEqual(results, [3_000_000, 1, 2, 3]);
    });
  }
}

test("a stream that is quiet for longer than a heartbeat looks the same in both directions", async () => {
  const quietMs = 5500;
  const reads = pairs.flatMap(([client, server]) =>
    (["fetch", "HTTP/1.1"] as const).map(async (transport) => {
      const program = await releases.start(client, "web-client");
      const seen = await program.request({ transport, port: ports[server].mounted, quietMs });
      assert.deepEqual(seen, ["yes", quietMs], `${transport} from ${client} to ${server}`);
    }),
  );
  await Promise.all(reads);
});
