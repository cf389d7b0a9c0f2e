/**
 * Starts the server that the first argument names, and prints its port. All but `node` have a schema for the request and for the reply.
 * With the paths of a certificate and its key as further arguments, Pipit and Hono serve HTTP/2 with TLS.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import type { PipitServer, ServerOptions } from "pipit";
import { echo, hello, samples, typeOf } from "./messages.ts";

/** The servers of this program. */
export type SystemName = "node" | "fastify" | "hono" | "connect" | "trpc" | "pipit-struct" | "pipit-zod" | "pipit-hono";

const handlers = { hello, echo } as Readonly<Record<string, (request: never) => unknown>>;
const host = "127.0.0.1";
const [system, certificate, key] = process.argv.slice(2) as [SystemName, string?, string?];
const tls = certificate && key ? { cert: readFileSync(certificate), key: readFileSync(key) } : undefined;

async function listen(listener: RequestListener): Promise<number> {
  const server = tls ? (await import("node:http2")).createSecureServer(tls, listener as never) : createServer(listener);
  await once(server.listen(0, host), "listening");
  return (server.address() as AddressInfo).port;
}

async function structServer(): Promise<PipitServer> {
  const [pipit, { Bench }] = await Promise.all([import("pipit"), import("./contract.ts")]);
  return pipit.createServer().handle(Bench, { hello, echo });
}

async function zodServer(options?: Pick<ServerOptions, "strict">): Promise<PipitServer> {
  const [pipit, { zodOf }] = await Promise.all([import("pipit"), import("./zod.ts")]);
  const Bench = pipit.service("bench.Bench", {
    hello: pipit.unary(zodOf(samples.hello.request), zodOf(samples.hello.reply)),
    echo: pipit.unary(zodOf(samples.echo.request), zodOf(samples.echo.reply)),
  });
  return pipit.createServer(options).handle(Bench, { hello, echo });
}

async function listenOnOwnPort(server: PipitServer): Promise<number> {
  const { http } = await import("pipit/http");
  return (await server.listen({ port: 0, host, transport: http({ tls }) })).port;
}

async function honoApp() {
  const [{ Hono }, { getRequestListener }] = await Promise.all([import("hono"), import("@hono/node-server")]);
  const app = new Hono();
  return { app, listener: getRequestListener(app.fetch) as RequestListener };
}

const servers: Readonly<Record<SystemName, () => Promise<number>>> = {
  node: () =>
    listen((request, response) => {
      const handler = request.url === "/bench.Bench/hello" ? hello : echo;
      const chunks: Buffer[] = [];
      request.on("data", (chunk: Buffer) => chunks.push(chunk));
      request.on("end", () => {
        const body = JSON.stringify(handler(JSON.parse(Buffer.concat(chunks).toString()) as never));
        response.writeHead(200, { "content-type": "application/json", "content-length": Buffer.byteLength(body) });
        response.end(body);
      });
    }),
  async fastify() {
    const app = (await import("fastify")).default();
    const schemaOf = (sample: unknown): object =>
      typeOf<object>(sample, {
        leaves: { string: { type: "string" }, number: { type: "number" }, boolean: { type: "boolean" } },
        array: (items) => ({ type: "array", items }),
        object: (properties) => ({ type: "object", properties, required: Object.keys(properties) }),
      });
    for (const [name, { request, reply }] of Object.entries(samples)) {
      const schema = { body: schemaOf(request), response: { 200: schemaOf(reply) } };
      app.post(`/bench.Bench/${name}`, { schema }, ({ body }) => handlers[name]?.(body as never));
    }
    await app.listen({ port: 0, host });
    return (app.server.address() as AddressInfo).port;
  },
  async hono() {
    const [{ app, listener }, { zodOf }] = await Promise.all([honoApp(), import("./zod.ts")]);
    app.onError((error, c) => c.text(error.message, 400));
    for (const [name, { request, reply }] of Object.entries(samples)) {
      const [input, output] = [zodOf(request), zodOf(reply)];
      app.post(`/bench.Bench/${name}`, async (c) =>
        c.json(output.parse(handlers[name]?.(input.parse(await c.req.json()) as never))),
      );
    }
    return listen(listener);
  },
  async connect() {
    const { connectNodeAdapter } = await import("@connectrpc/connect-node");
    const { connectService } = await import("./connect-service.ts");
    return listen(connectNodeAdapter({ routes: (router) => router.service(connectService, handlers as never) }));
  },
  async trpc() {
    const { createHTTPHandler } = await import("@trpc/server/adapters/standalone");
    return listen(createHTTPHandler({ router: (await import("./trpc-router.ts")).router, basePath: "/bench.Bench/" }));
  },
  "pipit-struct": async () => listenOnOwnPort(await structServer()),
  "pipit-zod": async () => listenOnOwnPort(await zodServer()),
  async "pipit-hono"() {
    const [{ app, listener }, { httpHandler }] = await Promise.all([honoApp(), import("pipit/http")]);
    // The rivals authenticate nobody either, and the application listens on loopback.
    const rpc = httpHandler(await zodServer({ strict: { except: ["authentication"] } }));
    app.post("/*", (c) => rpc.fetch(c.req.raw));
    return listen(listener);
  },
};

// A normal exit writes the profile of `--cpu-prof`.
process.on("SIGTERM", () => process.exit());
console.log(String(await servers[system]()));
