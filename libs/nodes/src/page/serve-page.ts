import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { EventStream } from "./event-stream.ts";
import { refusal } from "./request-guard.ts";
import type { StaticFile } from "./static-files.ts";

/** Longest body of a POST. An action has a few hundred bytes at most. */
const maxBodyBytes = 4096;

/** The page may load files only from this server, and no other page may embed it. */
const securityHeaders = {
  "content-security-policy": "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
} as const;

/** An action that cannot be carried out, with a message for the user. */
export class ActionError extends Error {
  override readonly name = "ActionError";
  /** 400: the request makes no sense. 409: it does, but not now. */
  readonly status: 400 | 409;

  constructor(message: string, status: 400 | 409 = 409) {
    super(message);
    this.status = status;
  }
}

/** Options of {@link servePage}. */
export interface ServePageOptions {
  readonly files: ReadonlyMap<string, StaticFile>;
  /** The events that bring a page up to date which has just opened. */
  readonly snapshot: () => readonly object[];
  /** Carries out the action in a POST's body, which is JSON. Throws an {@link ActionError} if that is not possible. */
  readonly act: (body: string) => Promise<void>;
  /** TCP port on loopback; 0 chooses a free one. Default 0. */
  readonly port?: number | undefined;
}

/** The running page server. */
export interface PageServer {
  /** Address of the page. */
  readonly url: string;
  /** Sends events to every open page. */
  send(events: readonly object[]): void;
  close(): Promise<void>;
}

/**
 * Serves a page, its live updates (`/events`) and its buttons (`/actions`) on loopback.
 *
 * @throws Error of the system when the port cannot be bound
 */
export async function servePage({ files, snapshot, act, port = 0 }: ServePageOptions): Promise<PageServer> {
  const stream = new EventStream(snapshot);

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "/" } = request;
    for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
    const refused = refusal(method, request.headers);
    if (refused !== undefined) return reply(response, 403, { error: refused });

    // The path is not normalised: only paths that are in the table of files in exactly this form exist.
    const [pathname = ""] = url.split("?");
    if (pathname === "/events" && method === "GET") return stream.open(response);
    if (pathname === "/actions") {
      if (method !== "POST") return reply(response.setHeader("allow", "POST"), 405, { error: "Expected POST" });
      return perform(request, response);
    }
    const file = files.get(pathname);
    if (file === undefined) return reply(response, 404, { error: `Nothing at ${pathname}` });
    if (method !== "GET" && method !== "HEAD") {
      return reply(response.setHeader("allow", "GET, HEAD"), 405, { error: "Expected GET" });
    }
    response.writeHead(200, { "content-type": file.type, "cache-control": "no-cache" });
    response.end(method === "HEAD" ? undefined : file.body);
  }

  async function perform(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    if (body === undefined) return reply(response, 413, { error: `An action is at most ${maxBodyBytes} bytes` });
    try {
      await act(body);
      reply(response, 200, { ok: true });
    } catch (error) {
      if (!(error instanceof ActionError)) throw error;
      reply(response, error.status, { error: error.message });
    }
  }

  const server = createServer((request, response) => {
    answer(request, response).catch((error: unknown) => {
      console.error("The page's server failed to answer", request.method, request.url, error);
      if (response.headersSent) response.destroy();
      else reply(response, 500, { error: "The page's server failed to answer; its log says why" });
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(port, "127.0.0.1", resolve);
  });

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    send: (events) => stream.send(events),
    async close() {
      stream.close();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function reply(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}

/** The body as text; `undefined` if it is too long. The rest is still read, so that the client can receive the reply. */
async function readBody(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size <= maxBodyBytes) chunks.push(chunk);
  }
  return size <= maxBodyBytes ? Buffer.concat(chunks).toString("utf8") : undefined;
}
