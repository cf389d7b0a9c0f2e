import type { TestContext } from "node:test";
import { tcpStreams } from "@pipit/transport-tcp";
import { type ClientOptions, createClient, type Server } from "pipit";
import { http } from "pipit/http";
import { webSocketOver } from "../../packages/conformance/test/support/web-socket-client.ts";

/** A recipe's contracts and users have types only in the manual. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;

/** Listens with the native protocol until the test ends, and returns the address. */
export async function listen(t: TestContext, server: Server<Untyped>, port = 0): Promise<string> {
  t.after(() => server.close({ graceMs: 0 }));
  return `127.0.0.1:${(await server.listen({ host: "127.0.0.1", port })).port}`;
}

/** Listens for HTTP and WebSockets until the test ends, and returns the origin. */
export async function listenForPages(t: TestContext, server: Server<Untyped>): Promise<string> {
  t.after(() => server.close({ graceMs: 0 }));
  const transport = http({ webSocket: true, flushHeaders: true });
  return `http://127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport })).port}`;
}

/** A client that is closed when the test ends. */
export function connect(t: TestContext, target: string, options: Partial<ClientOptions> = {}) {
  const client = createClient({ target, defaults: { timeoutMs: 60_000 }, ...options });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}

/** A page's WebSocket client, whose handshake has these headers. */
export function connectWebSocket(t: TestContext, origin: string, headers: Record<string, string> = {}) {
  return connect(t, origin.replace("http:", "ws:"), { transport: webSocketOver(tcpStreams(), headers) });
}

/** The options of a call with a bearer token. */
export function bearer(token: string): { metadata: { authorization: string } } {
  return { metadata: { authorization: `Bearer ${token}` } };
}
