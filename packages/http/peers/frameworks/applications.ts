// Loads and starts the web frameworks.
import { once } from "node:events";
import type { Server } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { TestContext } from "node:test";

// The frameworks are installed outside of the workspaces, so their types are not there.
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;
export const require = createRequire(join(process.env["FRAMEWORKS"] as string, "package.json"));
export const express: Untyped = require("express");
export const host = "127.0.0.1";

export async function listening(app: Server): Promise<Server> {
  await once(app, "listening");
  return app;
}

export function urlOf(t: TestContext, app: Server): string {
  t.after(() => app.close().closeAllConnections());
  return `http://${host}:${(app.address() as AddressInfo).port}`;
}

/** A WebSocket class that sends a cookie in its handshake, as a browser does. */
export function webSocketWithCookie(cookie: string): Untyped {
  return class extends require("ws") {
    constructor(url: string, protocol: string) {
      super(url, protocol, { headers: { cookie } });
    }
  };
}

/** Routes `/rpc/*` to `handler`, in a plugin that does not parse bodies. */
export async function listenWithFastify(
  app: Untyped,
  handler: (request: Untyped, reply: Untyped) => unknown,
): Promise<Server> {
  app.register(async (scope: Untyped) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", async () => undefined);
    scope.all("/rpc/*", handler);
  });
  await app.listen({ host, port: 0 });
  return app.server;
}

/** The manual's recipe for Fastify. */
export function toFetchRequest({ method, headers, url, raw }: Untyped, reply: Untyped): Request {
  const closed = new AbortController();
  reply.raw.once("close", () => closed.abort());
  const init = { method, headers, body: method === "POST" ? raw : null, duplex: "half", signal: closed.signal };
  return new Request(`http://localhost${url}`, init as RequestInit);
}
