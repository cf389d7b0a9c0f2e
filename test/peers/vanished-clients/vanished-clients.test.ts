// A client loses power while its connection is idle, so the server gets neither a FIN nor a RST.
//
// The kernel has no virtual clock. So this file shortens the idle time of each listener that asks for TCP keepalive, and the
// time for which a lost WebSocket ping is resent. With `KEEPALIVE=full` it does neither, and takes about 17 minutes.
import { dropPackets, shortenRetransmissions } from "./own-network.ts";
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import net from "node:net";
import { describe, mock, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { tcpStreams } from "@pipit/transport-tcp";
import { createClient, createServer, type Server, service, string, struct, tcp, type Transport, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { createLocals, http, httpHandler } from "pipit/http";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";

const isFull = process.env["KEEPALIVE"] === "full";
/** A bound for the slowest case, a WebSocket, on a slow machine. */
const maxWaitSeconds = isFull ? 1200 : 120;

if (!isFull) {
  shortenRetransmissions();
  const { createServer: createNetServer } = net;
  mock.method(net, "createServer", (options: net.ServerOpts, onSocket: (socket: net.Socket) => void) =>
    createNetServer({ ...options, keepAliveInitialDelay: 2_000 }, onSocket),
  );
}

const host = "127.0.0.1";
const pem = (name: string): string =>
  readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${name}`, import.meta.url), "utf8");
const serverTls = { cert: pem("server.pem"), key: pem("server.key") };
const clientTls = { ca: pem("authority.pem"), serverName: "localhost" };
const webSocket = (): Transport => webSocketOver(tcpStreams());

const proto = new URL("meter.proto", import.meta.url);
const Meter = service("test.Meter", { address: unary(struct({}), struct({ address: string })) });

interface Setup {
  /** Starts listening, and returns the port. */
  readonly listen: (server: Server, t: TestContext) => Promise<number>;
  readonly client: () => Transport;
  readonly scheme?: string;
}

function on(transport?: Transport | Transport[]): Setup["listen"] {
  return async (server) => (await server.listen({ host, transport })).port;
}

/** An application's own HTTP server, which has no TCP keepalive: only the WebSocket's pings reveal the loss. */
async function mounted(server: Server, t: TestContext): Promise<number> {
  const application = createHttpServer();
  t.after(() => application.close());
  await once(
    application.on("upgrade", httpHandler(server, { locals: createLocals(() => true) }).upgrade).listen(0, host),
    "listening",
  );
  return (application.address() as net.AddressInfo).port;
}

const setups: Record<string, Setup> = {
  "the default transport": { listen: on(), client: () => tcp() },
  TLS: { listen: on(tcp({ tls: serverTls })), client: () => tcp({ tls: clientTls }) },
  gRPC: { listen: on(grpc({ proto })), client: () => grpc({ proto }) },
  Triple: { listen: on(dubbo({ protocol: "triple" })), client: () => dubbo({ protocol: "triple" }) },
  "HTTP/2": { listen: on(http()), client: () => http({ httpVersion: "2" }), scheme: "http://" },
  "a WebSocket": { listen: on(http({ webSocket: true })), client: webSocket, scheme: "ws://" },
  "a WebSocket on a shared port": {
    listen: on([tcp(), grpc({ proto }), http({ webSocket: true })]),
    client: webSocket,
    scheme: "ws://",
  },
  "a WebSocket of an application's server": { listen: mounted, client: webSocket, scheme: "ws://" },
};

await describe("a server releases a vanished idle client, and keeps a healthy one", { concurrency: true }, () => {
  for (const [name, { listen, client: createTransport, scheme = "" }] of Object.entries(setups)) {
    test(`over ${name}`, async (t) => {
      const server = createServer({ strict: { except: ["authentication"] }, maxConnections: 2 });
      server.handle(Meter, { address: (_, { peer }) => ({ address: peer.address }) });
      t.after(() => server.close({ graceMs: 0 }));
      const port = await listen(server, t);
      /** Creates a client that can ask the server for its own address. */
      function device() {
        const client = createClient({
          target: `${scheme}${host}:${port}`,
          transport: createTransport(),
          connection: { idleTimeoutMs: Number.POSITIVE_INFINITY, connectTimeoutMs: 30_000 },
          defaults: { timeoutMs: 60_000 },
          retries: false,
        });
        const close = () => client.close({ graceMs: 0 });
        t.after(close);
        return { close, address: async () => (await client.service(Meter).address({})).address };
      }

      const [healthy, vanishing, refused] = [device(), device(), device()];
      const healthyAddress = await healthy.address();
      const vanishingPort = Number((await vanishing.address()).split(":")[1]);
      await assert.rejects(refused.address(), { code: /unavailable|resource_exhausted/ });
      await refused.close();
      // Without keepalive, the kernel would still give up on a reply whose delayed ACK is lost.
      await sleep(500);
      dropPackets(port, vanishingPort);
      // Or it would notice the loss itself, and connect again from another port.
      await vanishing.close();

      for (let second = 0; second < maxWaitSeconds && server.stats().connections > 1; second++) await sleep(1000);
      assert.equal(server.stats().connections, 1);
      assert.equal(await healthy.address(), healthyAddress);
      assert.notEqual(await device().address(), healthyAddress);
    });
  }
});
