import assert from "node:assert/strict";
import { after, test } from "node:test";
import { createFetchClient } from "pipit/http/client";
import type { WebCommand } from "./programs/web-client.ts";
import type { Ports } from "./programs/web-server.ts";
import { Web } from "./programs/web.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairsWithToday, type Release, peersSince } from "./sources.ts";

/* Processes of earlier releases and of today call each other over HTTP, WebSocket and UDP, and send the same JSON. */

const earlier = peersSince("1.0");
const releases = new Releases(earlier);
after(() => releases[Symbol.asyncDispose]());

const ports = {} as Record<Release, Ports>;
const clients = {} as Record<Release, RunningProgram>;
for (const release of [...earlier, "today" as const]) {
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

for (const [client, server] of pairsWithToday(earlier)) {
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

for (const release of earlier) {
  for (const transport of ["fetch", "HTTP/1.1"] as const) {
    test(`${transport}: an undefined property from a client of ${release} is absent in today's handler`, async () => {
      assert.deepEqual(await clients[release].request({ transport, port: ports.today.http, isPatch: true }), ["name"]);
    });
  }
}

for (const listener of ["http", "mounted"] as const) {
  test(`the ${listener} listener of 1.0 rejects a file, and the error says why`, async () => {
    const web = createFetchClient(Web, { url: `http://127.0.0.1:${ports["1.0"][listener]}`, timeoutMs: 60_000 });
    await assert.rejects(web.untyped(new File([new Uint8Array(3_000_000)], "cat.jpg")), {
      code: "unimplemented",
      handled: "no",
      message: /too old for files/,
    });
  });
}

test("a stream that is quiet for longer than a heartbeat looks the same between all releases", async () => {
  const quietMs = 5500;
  const pairs = [...pairsWithToday(earlier), ["today", "today"] as const];
  const reads = pairs.flatMap(([client, server]) =>
    (["fetch", "HTTP/1.1"] as const).map(async (transport) => {
      const program = await releases.start(client, "web-client");
      const seen = await program.request({ transport, port: ports[server].mounted, quietMs });
      assert.deepEqual(seen, ["yes", quietMs], `${transport} from ${client} to ${server}`);
    }),
  );
  await Promise.all(reads);
});

/** What curl sends to each method, and the status of the response. */
const requests: readonly (readonly [method: string, status: number, body: unknown])[] = [
  [
    "echo",
    200,
    {
      id: 42,
      item: "tea",
      prices: [1.5, "NaN"],
      state: "open",
      placedAt: "2030-01-31T13:00:00+01:00",
      photo: "_-8",
      coupon: null,
      tags: ["gift"],
      shelves: [[9, "top"]],
      payment: { type: "card", value: "1234" },
      unknown: true,
    },
  ],
  ["echo", 400, { id: "many" }],
  ["signUp", 200, { name: "Åda", day, visits: "9007199254740993" }],
  ["untyped", 200, { day, nested: [{ $type: "Date", value: day }], json: 1, meta: { values: ["bigint"] } }],
  ["refuse", 400, ""],
];

for (const release of earlier) {
  for (const [method, status, body] of requests) {
    test(`curl gets the same JSON from ${release} and today: ${method}, ${status}`, async () => {
      const post = async (server: Release): Promise<readonly [number, string]> => {
        const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
        const response = await fetch(`http://127.0.0.1:${ports[server].http}/earlier.Web/${method}`, init);
        return [response.status, await response.text()];
      };
      const before = await post(release);
      assert.equal(before[0], status, before[1]);
      assert.deepEqual(await post("today"), before);
    });
  }
}
