import type { Hash } from "node:crypto";
import type * as Http from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { lingerMs } from "@pipit/connection/internal";
import { type ServeOptions, type StreamPeer, systemClock, type Wire, type WireConnection } from "@pipit/core";
import { loadBuiltin, startPeerTimeout } from "@pipit/core/internal";
import { TcpStream } from "@pipit/transport-tcp/internal";
import { type Handshake, webSocketAcceptor } from "./acceptor.ts";
import { WebSocketServerStream } from "./server-stream.ts";
import { subprotocol } from "./subprotocol.ts";

/** The HTTP error with which an upgrade request is rejected. */
export interface Rejection {
  readonly status: number;
  readonly message: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** The arguments of node:http's `upgrade` event, and what the HTTP server knows about the client. */
export interface Upgrade extends Omit<Handshake, "names"> {
  readonly request: Pick<Http.IncomingMessage, "headers">;
  readonly socket: Duplex;
  /** The bytes that arrived after the request's headers. */
  readonly head: Uint8Array;
  readonly peer: StreamPeer;
}

/** Appended to the client's key before it is hashed (RFC 6455, section 1.3). */
const keySuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/** Validates a WebSocket handshake (RFC 6455, section 4.2.1). Returns undefined if it can be accepted. */
export function checkHandshake({
  method,
  headers,
}: Pick<Http.IncomingMessage, "method" | "headers">): Rejection | undefined {
  if (method !== "GET" || headers.upgrade?.toLowerCase() !== "websocket") {
    return { status: 400, message: "Expected a GET request with Upgrade: websocket" };
  }
  if (headers["sec-websocket-version"] !== "13") {
    return { status: 426, message: "Expected Sec-WebSocket-Version 13", headers: { "sec-websocket-version": "13" } };
  }
  if (!/^[A-Za-z0-9+/]{22}==$/.test(headers["sec-websocket-key"] ?? "")) {
    return { status: 400, message: "Expected 16 bytes in base64 as Sec-WebSocket-Key" };
  }
  if (headers["sec-websocket-protocol"]?.split(",").some((name) => name.trim() === subprotocol)) return undefined;
  return { status: 400, message: `Expected the WebSocket subprotocol ${subprotocol}; connect with webSocket()` };
}

/** Answers an upgrade request with an HTTP error, and closes its socket. */
export function rejectUpgrade(socket: Duplex, { status, message, headers }: Rejection): void {
  const body = `${message}\n`;
  const fields = {
    connection: "close",
    "content-type": "text/plain; charset=utf-8",
    ...headers,
    "content-length": String(Buffer.byteLength(body)),
  };
  // node:http has removed its listeners and timeouts from the socket.
  const destroy = (): void => {
    socket.destroy();
  };
  socket.on("error", destroy).on("close", startPeerTimeout(systemClock, lingerMs, destroy));
  socket.resume().end(responseHeaders(status, fields) + body);
}

/** Accepts a handshake that has passed {@link checkHandshake}, and serves the native protocol on the WebSocket. */
export function serveWebSocket(
  wire: Wire,
  { request, socket, head, peer, ...handshake }: Upgrade,
  options: ServeOptions,
): WireConnection {
  const { createHash } = loadBuiltin("node:crypto") as { createHash(algorithm: string): Hash };
  const accept = createHash("sha1").update(`${request.headers["sec-websocket-key"]}${keySuffix}`).digest("base64");
  // Naming no extension declines permessage-deflate, which would compress secrets together with an attacker's text.
  const fields = {
    upgrade: "websocket",
    connection: "upgrade",
    "sec-websocket-accept": accept,
    "sec-websocket-protocol": subprotocol,
  };
  if (head.length > 0) socket.unshift(head);
  const stream = new TcpStream(socket as Socket, peer);
  stream.write(Buffer.from(responseHeaders(101, fields)));
  const acceptor = webSocketAcceptor(options.acceptor, { ...handshake, names: new Set(Object.keys(request.headers)) });
  return wire.serve(new WebSocketServerStream(stream, options.clock), { ...options, acceptor });
}

function responseHeaders(status: number, fields: Readonly<Record<string, string>>): string {
  const { STATUS_CODES } = loadBuiltin("node:http") as typeof Http;
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join("")}\r\n`;
}
