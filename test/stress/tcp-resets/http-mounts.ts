// Every way to serve HTTP: on Pipit's own port, and mounted in an application.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import * as http1 from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import type { AddressInfo, Server as NetServer, Socket } from "node:net";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { RpcError, type Server } from "pipit";
import { createLocals, http, type HttpHandler, httpHandler, type HttpHandlerOptions } from "pipit/http";

/**
 * What only some mounts can serve:
 *
 * - `full duplex`: a call that is answered while its request is still being sent
 * - `HTTP/1.1 in plain text`: the global `fetch`, and requests that are written to a socket
 * - `WebSockets`: the `upgrade` event
 * - `several listeners`: an upgrade request can stay unclaimed
 * - `locals`: a hook that refuses requests with the header `x-refuse`
 */
export type Feature = "full duplex" | "HTTP/1.1 in plain text" | "WebSockets" | "several listeners" | "locals";

/** A listening port. Disposing it closes what the Pipit server does not own. */
export interface Site extends Disposable {
  readonly port: number;
}

/** One way to serve HTTP, and how its clients connect. */
export interface Mount {
  readonly name: string;
  readonly httpVersion: "1.1" | "2";
  readonly isSecure: boolean;
  readonly features: readonly Feature[];
  start(server: Server, options: HttpHandlerOptions): Promise<Site>;
}

const certificate = (name: string): Buffer =>
  readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${name}`, import.meta.url));
const tls = { cert: certificate("server.pem"), key: certificate("server.key") };

/** The authority that has signed the certificate of the secure mounts. */
export const ca: Buffer = certificate("authority.pem");

/** Longer than the relay takes to reset a connection, so that the reset usually comes during the wait. */
const slowMs = 15;

const plain = {
  httpVersion: "1.1",
  isSecure: false,
  features: ["full duplex", "HTTP/1.1 in plain text", "WebSockets"],
} as const;
const secure = { httpVersion: "1.1", isSecure: true, features: ["full duplex", "WebSockets"] } as const;
const plainHttp2 = { httpVersion: "2", isSecure: false, features: ["full duplex"] } as const;
const secureHttp2 = { ...plainHttp2, isSecure: true };

/** Pipit's own port. */
export const ports: readonly Mount[] = [
  { ...plain, name: "HTTP/1.1 on Pipit's port", start: onOwnPort(undefined) },
  { ...secure, name: "HTTP/1.1 on Pipit's TLS port", start: onOwnPort(tls) },
  { ...plainHttp2, name: "HTTP/2 on Pipit's port", start: onOwnPort(undefined) },
  { ...secureHttp2, name: "HTTP/2 on Pipit's TLS port", start: onOwnPort(tls) },
];

const secureHttp2Servers: readonly Mount[] = [
  {
    ...secureHttp2,
    name: "node:http2 with TLS",
    start: inApp((rpc) => http2.createSecureServer(tls, rpc.node as never)),
  },
  { ...secureHttp2, name: "HTTP/2 in node:http2 with allowHTTP1", start: inApp(withAllowHttp1) },
];

/** Node's servers, with the handler as their listener. */
export const nodeServers: readonly Mount[] = [
  { ...plain, name: "node:http", start: inApp((rpc) => http1.createServer(rpc.node).on("upgrade", rpc.upgrade)) },
  {
    ...secure,
    name: "node:https",
    start: inApp((rpc) => https.createServer(tls, rpc.node).on("upgrade", rpc.upgrade)),
  },
  { ...plainHttp2, name: "node:http2", start: inApp((rpc) => http2.createServer(rpc.node as never)) },
  { ...secure, name: "HTTP/1.1 in node:http2 with allowHTTP1", start: inApp(withAllowHttp1) },
  ...secureHttp2Servers,
];

/** Applications that do something before they pass a request on, or that have several handlers. */
export const applications: readonly Mount[] = [
  { ...plain, name: "node:http behind slow middleware", start: inApp(behindSlowMiddleware) },
  {
    ...plainHttp2,
    name: "node:http2 behind slow middleware",
    start: inApp((rpc) => http2.createServer(afterSlowMiddleware(rpc) as never)),
  },
  {
    ...plain,
    name: "node:http behind a body parser",
    features: ["HTTP/1.1 in plain text"],
    start: inApp(behindBodyParser),
  },
  {
    ...plain,
    name: "node:http with checkContinue",
    features: ["full duplex", "HTTP/1.1 in plain text"],
    start: inApp(withCheckContinue),
  },
  {
    ...plain,
    name: "the fetch handler in node:http",
    features: ["full duplex", "HTTP/1.1 in plain text"],
    start: inApp(behindFetchBridge),
  },
  { ...plain, name: "node:http with slow locals", features: [...plain.features, "locals"], start: withSlowLocals },
  {
    ...plain,
    name: "node:http with two handlers",
    features: [...plain.features, "several listeners"],
    start: withTwoHandlers,
  },
];

function onOwnPort(secured: typeof tls | undefined): Mount["start"] {
  return async (server, options) => {
    const transport = http({ ...options, tls: secured, webSocket: true });
    return { port: (await server.listen({ host: "127.0.0.1", transport })).port, [Symbol.dispose]() {} };
  };
}

function inApp(create: (rpc: HttpHandler) => NetServer): Mount["start"] {
  return (server, options) => listen(create(httpHandler(server, options)));
}

/** Adds no `error` listener to any socket, since that could hide a missing one of Pipit's. */
async function listen(app: NetServer): Promise<Site> {
  const sockets: Socket[] = [];
  app.on("connection", (socket) => sockets.push(socket));
  await once(app.listen(0, "127.0.0.1"), "listening");
  return {
    port: (app.address() as AddressInfo).port,
    [Symbol.dispose]() {
      app.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function withAllowHttp1(rpc: HttpHandler): NetServer {
  return http2.createSecureServer({ ...tls, allowHTTP1: true }, rpc.node as never).on("upgrade", rpc.upgrade);
}

function afterSlowMiddleware(rpc: HttpHandler): http1.RequestListener {
  return (request, response) => {
    response.setHeader("x-powered-by", "middleware");
    setTimeout(() => rpc.node(request, response), slowMs);
  };
}

/** The `upgrade` listener is that of the manual's recipe for sessions. */
function behindSlowMiddleware(rpc: HttpHandler): NetServer {
  return http1.createServer(afterSlowMiddleware(rpc)).on("upgrade", (request, socket, head) => {
    socket.on("error", () => socket.destroy());
    setTimeout(() => rpc.upgrade(request, socket, head), slowMs);
  });
}

function behindBodyParser(rpc: HttpHandler): NetServer {
  return http1.createServer((request, response) => {
    buffer(request).then(
      (rawBody) => rpc.node(Object.assign(request, { rawBody }), response),
      () => response.destroy(),
    );
  });
}

function withCheckContinue(rpc: HttpHandler): NetServer {
  return http1.createServer(rpc.node).on("checkContinue", (request, response) => {
    response.writeContinue();
    rpc.node(request, response);
  });
}

/** Converts as the manual's recipe for Fastify does. A rejection of `rpc.fetch` stays unhandled, and fails the row. */
function behindFetchBridge(rpc: HttpHandler): NetServer {
  return http1.createServer((request, response) => {
    const closed = new AbortController();
    response.once("close", () => closed.abort());
    const { method, headers, url } = request;
    const init = { method, headers, body: method === "POST" ? request : null, duplex: "half", signal: closed.signal };
    void rpc.fetch(new Request(`http://localhost${url}`, init as RequestInit)).then(async (reply) => {
      response.writeHead(reply.status, [...reply.headers].flat()).flushHeaders();
      const body = reply.body === null ? Readable.from([]) : Readable.fromWeb(reply.body);
      await pipeline(body, response).catch(() => response.destroy());
    });
  });
}

function withSlowLocals(server: Server, options: HttpHandlerOptions): Promise<Site> {
  const locals = createLocals(async ({ headers }: http1.IncomingMessage) => {
    await sleep(slowMs);
    if (headers["x-refuse"] !== undefined) throw new RpcError("unauthenticated", "Log in");
    return "ada";
  });
  const rpc = httpHandler(server, { ...options, locals });
  return listen(http1.createServer(rpc.node).on("upgrade", rpc.upgrade));
}

function withTwoHandlers(server: Server, options: HttpHandlerOptions): Promise<Site> {
  const [other, rpc] = [httpHandler(server, { basePath: "/other" }), httpHandler(server, options)];
  return listen(http1.createServer(rpc.node).on("upgrade", other.upgrade).on("upgrade", rpc.upgrade));
}
