import { once } from "node:events";
import { createServer, request, type RequestListener } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { identity } from "../../../packages/transport-tcp/test/fixtures.ts";

/** A forward proxy on loopback, which leads every host to 127.0.0.1. */
export interface ForwardProxy extends Disposable {
  /** The proxy's URL, with a user and password. */
  readonly url: string;
  /** The port of each tunnel and of each forwarded request. */
  readonly ports: readonly number[];
  /** The open connections from clients. */
  readonly sockets: ReadonlySet<Socket>;
}

/** Starts a proxy that has TLS if it is `secure`, answers no CONNECT if `silent`, and answers 403 if `refusing`. */
export async function startProxy(kind: "plain" | "secure" | "silent" | "refusing" = "plain"): Promise<ForwardProxy> {
  const ports: number[] = [];
  const sockets = new Set<Socket>();
  const forward: RequestListener = (incoming, response) => {
    const { port, pathname } = new URL(incoming.url ?? "");
    ports.push(Number(port));
    const { method, headers } = incoming;
    const outgoing = request({ host: "127.0.0.1", port, path: pathname, method, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    incoming.pipe(outgoing).on("error", () => response.destroy());
  };
  const server = kind === "secure" ? createSecureServer(identity("server"), forward) : createServer(forward);
  server.on("connection", (socket: Socket) => sockets.add(socket.on("close", () => sockets.delete(socket))));
  // Without TLS, Node's WebSocket asks for no tunnel, and sends its handshake to the proxy.
  server.on("upgrade", ({ url = "", headers }, socket) => {
    const { port, pathname } = new URL(url);
    ports.push(Number(port));
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const upstream = connect(Number(port), "127.0.0.1");
    upstream.write(`GET ${pathname} HTTP/1.1\r\n${fields.join("")}\r\n`);
    pipeline(socket, upstream, socket, () => undefined);
  });
  server.on("connect", ({ url = "", headers }, socket) => {
    const port = Number(url.split(":").at(-1));
    ports.push(port);
    socket.on("error", () => undefined);
    if (kind === "silent") return void socket.resume().on("end", () => socket.destroy());
    if (kind === "refusing" || headers["proxy-authorization"] !== `Basic ${btoa("ann:secret")}`) {
      return void socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    }
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(port, "127.0.0.1"), socket, () => undefined);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `${kind === "secure" ? "https://ann:secret@localhost" : "http://ann:secret@127.0.0.1"}:${(server.address() as AddressInfo).port}`,
    ports,
    sockets,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
