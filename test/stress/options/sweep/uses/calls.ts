// A client and a server that make small, parallel, streaming, large, cancelled and slow calls, and then close.
import { randomBytes } from "node:crypto";
import net from "node:net";
import { createClient, createServer, memoryRegistry, memoryReplyStore, tcp } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createTransport } from "pipit/testing";
import { thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { tcpStreams } from "pipit/transport-tcp";
import { udp } from "pipit/transport-udp";
import { listenOnLoopback } from "../../../../../packages/registry-drivers/test/remote/loopback-server.ts";
import type { Trial } from "../trial.ts";
import { codeOf, count, empty, idl, proto, Shop, Streams, Unary } from "./fixtures.ts";

const transports = {
  tcp: (options?: object) => tcp(options),
  custom: (options?: object) => createTransport(tcpStreams(), options),
  udp: (options?: object) => udp(options),
  grpc: (options?: object) => grpc({ proto, ...options }),
  http: (options?: object) => http(options),
  http2: (options?: object) => http({ httpVersion: "2", ...options }),
  dubbo: (options?: object) => dubbo({ protocol: "dubbo", ...options }),
  triple: (options?: object) => dubbo(options),
  thrift: (options?: object) => thrift({ idl, ...options }),
  thriftHttp: (options?: object) => thriftHttp({ idl, ...options }),
};

export type Protocol = keyof typeof transports;

type Place =
  | "server"
  | "handle"
  | "serverTransport"
  | "serverClose"
  | "client"
  | "clientTransport"
  | "service"
  | "call"
  | "clientClose";

/** The options for each place that takes some. */
interface Setup extends Partial<Record<Place, object>> {
  readonly protocol?: Protocol;
  /** Adds latency, without which a timeout of 0 would never expire, and a call that outlasts the keepalive. */
  readonly isDistant?: boolean;
}

const streaming = new Set<Protocol>(["tcp", "custom", "grpc", "http", "http2", "triple"]);
const longText = randomBytes(40_000).toString("hex");

export async function calls(setup: Setup, trial: Trial): Promise<void> {
  const { protocol = "tcp", isDistant = false } = setup;
  const transport = transports[protocol](setup.clientTransport);
  const { server, port } = await startServer(setup, trial);
  const target = `127.0.0.1:${isDistant ? await startRelay(port, trial) : port}`;
  const client = trial.own(createClient({ target, transport, ...trial.system, ...setup.client }));
  const stub = client.service(Unary, setup.service);
  const say = async (text: string) => (await stub.say({ text }, setup.call)).text === text;
  const wait = (ms: number, options?: object) => stub.wait({ text: String(ms) }, { ...options, ...setup.call });

  await trial.step("first call", () => say("a"));
  await trial.step("six at once", async () => (await Promise.all(Array.from({ length: 6 }, () => wait(100)))).length);
  if (streaming.has(protocol)) await trial.step("stream", () => count(client.service(Streams).list(empty, setup.call)));
  if (protocol !== "udp") await trial.step("large", () => say(longText));
  const sentBytes = trial.sockets.reduce((sum, socket) => sum + socket.bytesWritten, 0);
  trial.observe("kB sent", Math.round(sentBytes / 25_000) * 25);
  const controller = new AbortController();
  trial.clock.after(20, () => controller.abort());
  await trial.step("cancelled", () => codeOf(wait(100, { signal: controller.signal })));
  await trial.step("slow", () => (isDistant ? wait(12_000, { timeoutMs: 20_000 }) : wait(1500)));
  if (protocol === "tcp") {
    const pay = () => client.service(Shop).pay(empty, { idempotencyKey: "k", ...setup.call });
    await trial.step("once", async () => [await pay(), await trial.sleep(100), await pay()]);
  }
  trial.observe("sockets", trial.sockets.length);

  const close = () => (setup.clientClose ? client.close(setup.clientClose) : server.close(setup.serverClose));
  await Promise.all([trial.step("during close", () => codeOf(wait(300))), trial.sleep(50).then(close)]);
}

async function startServer(setup: Setup, trial: Trial) {
  const { protocol = "tcp" } = setup;
  const registry = memoryRegistry();
  const replyStore = memoryReplyStore({ clock: trial.clock });
  const server = trial.own(
    createServer({ ...trial.system, registry, replyStore, onError: trial.log, ...setup.server }),
  );
  server.handle(
    Unary,
    {
      say(request, { metadata }) {
        trial.observe("user agent", metadata.get("user-agent"));
        return request;
      },
      wait: (request) => trial.sleep(Number(request.text)).then(() => request),
    },
    setup.handle,
  );
  if (streaming.has(protocol)) {
    server.handle(Streams, {
      async *list() {
        for (let i = 0; i < 40; i++) yield { text: longText.slice(0, 900) };
      },
    });
  }
  let payments = 0;
  if (protocol === "tcp") server.handle(Shop, { pay: () => ({ text: String(++payments) }) });
  const { port } = await server.listen({ transport: transports[protocol](setup.serverTransport) });
  const { instances } = await registry.list(Unary.name);
  trial.observe(
    "registered",
    instances.map(({ weight, zone, version }) => [weight > 0, zone || "", version || ""]),
  );
  return { server, port };
}

async function startRelay(port: number, trial: Trial): Promise<number> {
  const latencyMs = 20;
  function pass(source: net.Socket, sink: net.Socket): void {
    source.on("error", () => {});
    source.on("data", (bytes) => trial.clock.after(latencyMs, () => sink.write(bytes)));
    source.on("close", () => trial.clock.after(latencyMs, () => sink.end()));
  }
  const relay = await listenOnLoopback(
    net.createServer({ noDelay: true }, (near) => {
      const far = net.connect({ host: "127.0.0.1", port, noDelay: true });
      pass(near, far);
      pass(far, near);
    }),
  );
  trial.defer(relay[Symbol.dispose]);
  return relay.port;
}
