// Part of `npm run test:proxies`: two servers are replaced under load, behind nginx and HAProxy over HTTP/1.1.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@pipit/client";
import { struct, u32 } from "@pipit/codec";
import { channel, serverStream, service, unary } from "@pipit/core";
import { http, httpHandler } from "@pipit/http";
import { createFetchClient } from "@pipit/http/client";
import { createServer, type Server } from "@pipit/server";
import { until } from "../../grpc/peers/proxies/load.ts";
import { type ProxyName, ReverseProxy } from "../../grpc/peers/proxies/proxies.ts";

const Nothing = struct({});
const Shop = service("proxies.Shop", { order: unary(Nothing, u32), watch: serverStream(Nothing, u32) });
const timeoutMs = 60_000;
const workersPerClient = 6;

interface Backend {
  readonly port: number;
  stop(): Promise<unknown>;
}
type Start = (id: number, port: number) => Promise<Backend>;

const work = (id: number): Promise<number> => sleep(10, id);

function createShop(id: number): Server {
  return createServer({ overloadProtection: false }).handle(Shop, {
    order: () => work(id),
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

const plainNode: Start = (id, port) =>
  startApp(port, (request, response) => {
    request.resume();
    void work(id).then((reply) => response.setHeader("content-type", "application/json").end(String(reply)));
  });

const onPort: Start = async (id, port) => {
  const server = createShop(id);
  return { port: (await server.listen({ port, transport: http() })).port, stop: () => server.close() };
};

/** @param hasStream whether an endless stream makes the server take its whole grace period */
function mounted(closesFirst: "application" | "Pipit", hasStream: boolean): Start {
  return async (id, port) => {
    const server = createShop(id);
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

/** Replaces both servers while each kind of client calls them. Returns the messages of the failed calls. */
async function restart(
  name: ProxyName,
  start: Start,
  hasThirdParty = true,
): Promise<{ calls: number; failures: string[] }> {
  const backends = [await start(0, 0), await start(1, 0)];
  const ports = backends.map(({ port }) => port);
  await using proxy = await ReverseProxy.start(name, ports);
  const url = `http://127.0.0.1:${proxy.ports.plain}/rpc`;
  await using client = createClient({ target: url, transport: http(), defaults: { timeoutMs } });
  const thirdParty = async (): Promise<number> => {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
    const response = await fetch(`${url}/proxies.Shop/order`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    return Number(text);
  };
  const [full, small] = [client.service(Shop), createFetchClient(Shop, { url, timeoutMs })];
  const callers = [() => full.order({}), () => small.order({}), ...(hasThirdParty ? [thirdParty] : [])];
  await until(async () => (await thirdParty()) >= 0);

  const result = { calls: 0, failures: [] as string[] };
  const seen = new Set<number>();
  const stop = new AbortController();
  const load = async (call: () => Promise<number>): Promise<void> => {
    for (; !stop.signal.aborted; result.calls++) {
      await call().then(
        (id) => seen.add(id),
        (error: Error) => result.failures.push(error.message),
      );
    }
  };
  const replaceAll = async (): Promise<void> => {
    await until(() => seen.size === 2 && result.calls > 200);
    for (const [i, backend] of backends.entries()) {
      await backend.stop();
      backends[i] = await start(10 + i, backend.port);
      await until(() => seen.has(10 + i));
    }
  };
  const workers = callers.flatMap((call) => Array.from({ length: workersPerClient }, () => load(call)));
  await Promise.all([...workers, replaceAll().finally(() => stop.abort())]);
  await Promise.all(backends.map((backend) => backend.stop()));
  return result;
}

/** Whether a call failed because node:http closed a connection on which the proxy had just sent a request. */
const isLostByNode = (message: string): boolean =>
  /status 502|fetch failed|Network error|closed the connection/.test(message);

for (const [proxy, name] of [
  ["nginx", "HTTP/1.1 load balancer"],
  ["HAProxy", "HTTP/1.1 behind HAProxy"],
] as const) {
  test(`a rolling restart behind ${proxy} fails calls only as it fails those of plain node:http`, async (t) => {
    const countFailures = async (how: string, start: Start, hasThirdParty = true): Promise<number> => {
      const { calls, failures } = await restart(name, start, hasThirdParty);
      t.diagnostic(`${how}: ${failures.length} of ${calls} calls failed`);
      assert.deepEqual(
        failures.filter((message) => !isLostByNode(message)),
        [],
        how,
      );
      return failures.length;
    };
    const plain = await countFailures("plain node:http", plainNode);
    assert.ok((await countFailures("on a port", onPort)) <= plain);
    const counts = [
      await countFailures("mounted, with a stream", mounted("application", true)),
      await countFailures("mounted", mounted("application", false)),
      // Other clients do not retry the calls that arrive while the last accepted ones end.
      await countFailures("mounted, with a stream, closed first", mounted("Pipit", true), false),
      await countFailures("mounted, closed first", mounted("Pipit", false), false),
    ];
    // These never reached Pipit: the application's own `close` loses them, by chance. Each of the two can cost a caller one call.
    assert.ok(Math.max(...counts) <= 2 * 3 * workersPerClient);
  });
}
