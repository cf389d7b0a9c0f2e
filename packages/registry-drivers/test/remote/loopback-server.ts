import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo, Server, Socket } from "node:net";
import { certificateFile } from "../../peers/servers/certificates.ts";

/** A fake server on 127.0.0.1. Disposing it also closes its connections. */
export interface LoopbackServer extends Disposable {
  readonly port: number;
}

/** The certificate and key of a fake server, which `clientTls` trusts. */
export const serverTls: { readonly cert: Buffer; readonly key: Buffer } = {
  cert: readFileSync(certificateFile("server.pem")),
  key: readFileSync(certificateFile("server.key")),
};

/** Listens on a free port. */
export async function listenOnLoopback(server: Server): Promise<LoopbackServer> {
  const sockets: Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Starts an HTTP server that handles each complete request, and leaves it to clients to close idle connections. */
export function serveHttp(
  handle: (url: URL, body: string, response: ServerResponse) => void,
  isSecure: boolean,
): Promise<LoopbackServer> {
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    let body = "";
    request.on("data", (part: Buffer) => (body += part.toString()));
    request.on("end", () => handle(new URL(request.url ?? "", "http://127.0.0.1"), body, response));
  };
  const server = isSecure ? createHttpsServer(serverTls, onRequest) : createServer(onRequest);
  server.keepAliveTimeout = 0;
  return listenOnLoopback(server);
}
