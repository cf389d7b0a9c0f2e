// The WebSocket server and `webSocket()`, with the `ws` package as the client.
import assert from "node:assert/strict";
import { type EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { after, test } from "node:test";
import { createClient } from "pipit";
import { http } from "pipit/http";
import { webSocket, type WebSocketOptions } from "pipit/http/client";
import { Lab } from "../../integration/browser/contract.ts";
import { labServer } from "../../integration/browser/lab-server.ts";
import { reconnects, scenarios } from "../../integration/browser/scenarios.ts";

interface Ws extends EventEmitter, InstanceType<NonNullable<WebSocketOptions["WebSocket"]>> {
  readonly extensions: string;
  send(data: Uint8Array | string, options?: { fin: boolean }): void;
  ping(data: string): void;
  close(code?: number): void;
}

const Ws = createRequire(import.meta.url)(process.env["WS"] ?? "ws") as new (
  url: string,
  protocol: string,
  options?: object,
) => Ws;
const pem = (name: string): Buffer =>
  readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${name}`, import.meta.url));

async function listen(tls?: { cert: Buffer; key: Buffer }): Promise<string> {
  const { server } = labServer();
  after(() => server.close({ graceMs: 0 }));
  const { port } = await server.listen({ transport: http({ webSocket: true, tls }) });
  return `${tls === undefined ? "ws://127.0.0.1" : "wss://localhost"}:${port}`;
}

const plain = await listen();
for (const target of [plain, await listen({ cert: pem("server.pem"), key: pem("server.key") })]) {
  const sockets: Ws[] = [];
  class WebSocket extends Ws {
    constructor(url: string, protocol: string) {
      super(url, protocol, { ca: pem("authority.pem") });
      sockets.push(this);
    }
  }
  const client = createClient({ target, transport: webSocket({ WebSocket }) });
  after(() => client.close());
  const [scheme] = target.split(":");
  for (const [name, scenario] of Object.entries(scenarios))
    test(`${name} [${scheme}]`, () => scenario(client.service(Lab)));
  test(`the client reconnects [${scheme}]`, () => reconnects(client.service(Lab), () => sockets.at(-1)?.terminate?.()));
}

test("messages may be fragmented, with pings in between", async () => {
  let pongs = 0;
  class WebSocket extends Ws {
    override send(data: Uint8Array): void {
      if (this.listenerCount("pong") === 0)
        this.on("pong", (payload) => (pongs += Number(String(payload) === "between")));
      super.send(data.subarray(0, 3), { fin: false });
      this.ping("between");
      super.send(data.subarray(3), { fin: true });
    }
  }
  const client = createClient({ target: plain, transport: webSocket({ WebSocket }) });
  for (const text of ["first", "second"]) assert.deepEqual(await client.service(Lab).echo({ text }), { text });
  await client.close();
  assert.ok(pongs > 0);
});

test("the server declines permessage-deflate, and completes the closing handshake", async () => {
  const socket = new Ws(plain, "pipit.v1", { perMessageDeflate: true });
  await once(socket, "open");
  assert.equal(socket.extensions, "");
  socket.close(1001);
  assert.equal((await once(socket, "close"))[0], 1000);
});

test("a text message closes the WebSocket with the reason", async () => {
  const socket = new Ws(plain, "pipit.v1");
  await once(socket, "open");
  socket.send("hello");
  assert.deepEqual((await once(socket, "close")).map(String), [
    "1003",
    "Invalid WebSocket frame: expected binary messages, got text",
  ]);
});
