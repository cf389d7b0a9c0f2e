// Two servers are replaced under load, behind nginx and HAProxy over HTTP/1.1.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@pipit/client";
import { struct, u32 } from "@pipit/codec";
import { channel, serverStream, service, unary } from "@pipit/core";
import { http, httpHandler, manageShutdown } from "@pipit/http";
import { createFetchClient } from "@pipit/http/client";
import { createServer, type Server } from "@pipit/server";
import { until } from "../../../../tooling/until.ts";
import { polling } from "../../../../packages/grpc/peers/proxies/load.ts";
import { type ProxyName, ReverseProxy } from "../../../../packages/grpc/peers/proxies/proxies.ts";

const Nothing = struct({});
const Shop = service("proxies.Shop", { order: unary(struct({ call: u32 }), u32), watch: serverStream(Nothing, u32) });
const timeoutMs = 60_000;
const workersPerClient = 6;

interface Backend {
  readonly port: number;
  stop(): Promise<unknown>;
}
type Start = (server: Server, port: number) => Promise<Backend>;

function createShop(id: number, onAccepted: (call: number) => void): Server {
  return createServer({ strict: { except: ["authentication"] }, overloadProtection: false }).handle(Shop, {
    order({ call }) {
      onAccepted(call);
      return sleep(10, id);
    },
    async *watch() {
      yield id;
      yield* channel<number>();
    },
  });
}

/** Starts a node:http server. Its `stop` fails if a call that reached `listener` was not answered. */
async function startApp(port: number, listener: RequestListener): Promise<Backend> {
  let unanswered = 0;
  const app = createHttpServer((request, response) => {
    if (request.url?.endsWith("/order") === true) {
      unanswered++;
      response.once("finish", () => unanswered--);
    }
    if (!app.listening) response.setHeader("connection", "close");
    listener(request, response);
  }).listen(port, "127.0.0.1");
  await once(app, "listening");
  // Otherwise a connection whose response was in progress at `close` stays open for this long.
  app.keepAliveTimeout = 1000;
  const stop = async (): Promise<void> => {
    await once(app.close(), "close");
    assert.equal(unanswered, 0);
  };
  return { port: (app.address() as AddressInfo).port, stop };
}

const onPort: Start = async (server, port) => {
  return { port: (await server.listen({ port, transport: http() })).port, stop: () => server.close() };
};

const managed: Start = async (server, port) => {
  const rpc = httpHandler(server);
  const app = createHttpServer(rpc.node).listen(port, "127.0.0.1");
  manageShutdown(rpc, app);
  await once(app, "listening");
  return { port: (app.address() as AddressInfo).port, stop: () => server.close() };
};

/** @param hasStream whether an endless stream makes the server take its whole grace period */
function mounted(closesFirst: "application" | "Pipit", hasStream: boolean): Start {
  return async (server, port) => {
    const app = await startApp(port, httpHandler(server).node);
    const items = createFetchClient(Shop, { url: `http://127.0.0.1:${app.port}` }).watch({});
    if (hasStream) await items.next();
    const ended = hasStream && assert.rejects(items.next(), { code: "unavailable" });
    const close = (): Promise<void> => server.close({ graceMs: 1500 });
    const stop =
      closesFirst === "Pipit" ? () => close().then(() => app.stop()) : () => Promise.all([app.stop(), close()]);
    return { port: app.port, stop: () => Promise.all([stop(), ended]) };
  };
}

interface Failure {
  readonly message: string;
  /** Whether the call reached a handler. */
  readonly wasAccepted: boolean;
}

/** Replaces both servers while each kind of client calls them. */
async function restart(
  name: ProxyName,
  start: Start,
  hasThirdParty: boolean,
): Promise<{ calls: number; failures: Failure[] }> {
  const accepted = new Set<number>();
  const arrivals = new EventEmitter();
  const shop = (id: number): Server =>
    createShop(id, (call) => {
      accepted.add(call);
      arrivals.emit(String(id));
    });
  const backends = [await start(shop(0), 0), await start(shop(1), 0)];
  const ports = backends.map(({ port }) => port);
  await using proxy = await ReverseProxy.start(name, ports);
  const url = `http://127.0.0.1:${proxy.ports.plain}/rpc`;
  await using client = createClient({ target: url, transport: http(), defaults: { timeoutMs } });
  const thirdParty = async (request: { call: number }): Promise<number> => {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) };
    const response = await fetch(`${url}/proxies.Shop/order`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    return Number(text);
  };
  const [full, small] = [client.service(Shop), createFetchClient(Shop, { url, timeoutMs })];
  const callers = [full.order, small.order, ...(hasThirdParty ? [thirdParty] : [])];
  await until(async () => (await thirdParty({ call: 0 })) >= 0, polling);

  let calls = 0;
  const errors = new Map<number, Error>();
  const seen = new Set<number>();
  const stop = new AbortController();
  const load = async (order: typeof thirdParty): Promise<void> => {
    while (!stop.signal.aborted) {
      const call = ++calls;
      await order({ call }).then(
        (id) => seen.add(id),
        (error: Error) => errors.set(call, error),
      );
    }
  };
  const replaceAll = async (): Promise<void> => {
    await until(() => seen.size === 2 && calls > 200, polling);
    for (const [i, backend] of backends.entries()) {
      // The server stops while it has a call to lose.
      await once(arrivals, String(i), { signal: AbortSignal.timeout(timeoutMs) });
      await backend.stop();
      backends[i] = await start(shop(10 + i), backend.port);
      await until(() => seen.has(10 + i), polling);
    }
  };
  const workers = callers.flatMap((order) => Array.from({ length: workersPerClient }, () => load(order)));
  await Promise.all([...workers, replaceAll().finally(() => stop.abort())]);
  await Promise.all(backends.map((backend) => backend.stop()));
  const failures = Array.from(errors, ([call, { message }]) => ({ message, wasAccepted: accepted.has(call) }));
  return { calls, failures };
}

/** Whether a call was sent on a connection that was just closing: an idle one, or one in the listen backlog. */
const isLostInTransit = ({ message, wasAccepted }: Failure): boolean =>
  !wasAccepted && /status 502|fetch failed|Network error|closed the connection/.test(message);

const deployments = [
  { how: "on a port", start: onPort },
  { how: "mounted, with manageShutdown", start: managed },
  { how: "mounted, with a stream", start: mounted("application", true) },
  { how: "mounted", start: mounted("application", false) },
  // Other clients do not retry the calls that arrive while the last accepted ones end.
  { how: "mounted, with a stream, closed first", start: mounted("Pipit", true), hasThirdParty: false },
  { how: "mounted, closed first", start: mounted("Pipit", false), hasThirdParty: false },
];

for (const [proxy, name] of [
  ["nginx", "HTTP/1.1 load balancer"],
  ["HAProxy", "HTTP/1.1 behind HAProxy"],
] as const) {
  for (const { how, start, hasThirdParty = true } of deployments) {
    test(`a rolling restart behind ${proxy} loses no accepted call, and rejects none [${how}]`, async (t) => {
      const { calls, failures } = await restart(name, start, hasThirdParty);
      t.diagnostic(`${failures.length} of ${calls} calls failed`);
      assert.deepEqual(
        failures.filter((failure) => !isLostInTransit(failure)),
        [],
      );
      // Each of the two restarts can cost each worker of the three clients one call.
      assert.ok(failures.length <= 2 * 3 * workersPerClient);
    });
  }
}
