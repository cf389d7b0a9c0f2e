import type * as Http from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { loadBuiltin } from "@pipit/core/internal";
import type { RequestTarget } from "@pipit/grpc/internal";

/**
 * Sends requests with node:http on one connection that is already open. Tracers and mocking libraries replace
 * `http.request`, so this class passes what they expect: the real host, headers as an object, and an `Agent`.
 */
export class SocketAgent {
  readonly #http: Pick<typeof Http, "Agent" | "request">;
  readonly #options: Http.RequestOptions;
  readonly #target: RequestTarget;
  /** Whether node:http has taken the connection. */
  #isConnected = false;

  /**
   * @param connection carries plain HTTP; for an `https` target, TLS is below it
   * @param onFree called after a response if the connection can be reused, which it can once the call has returned
   */
  constructor(connection: Duplex, target: RequestTarget, maxHeaderSize: number, onFree: () => void) {
    const { scheme, authority } = target;
    this.#target = target;
    this.#http = loadBuiltin(scheme === "https" ? "node:https" : "node:http") as typeof Http;
    // The methods of a socket that node:http, nock and msw call. The owner decides whether it keeps the process alive.
    const socket = Object.assign(connection, { ref() {}, address: () => ({}) });
    socket.on("free", () => {
      // Otherwise an idle socket would keep its last request alive.
      Object.assign(socket, { _httpMessage: null });
      if (socket.writable) onFree();
      else socket.destroy();
    });
    const agent = Object.assign(new this.#http.Agent({ keepAlive: true }), {
      createConnection: () => ((this.#isConnected = true), socket),
      // Bypasses the agent's pool, in which msw 3 and nock 15 destroy every idle socket that they have not opened.
      addRequest: (request: Http.ClientRequest) => request.onSocket(agent.createConnection() as Socket),
    });
    const [, hostname, port] = /^\[?(.*?)\]?(?::(\d+))?$/s.exec(authority) ?? [];
    const origin = { protocol: `${scheme}:`, hostname, port: Number(port ?? (scheme === "https" ? 443 : 80)) };
    this.#options = { ...origin, method: "POST", agent, maxHeaderSize, insecureHTTPParser: false };
  }

  /**
   * Creates a POST request, and sends nothing yet.
   *
   * @param path what follows the path of the target's URL
   * @param fields alternating lower-case header names and values
   * @throws Error if the path or a header is invalid, or the runtime would open a connection of its own
   */
  request(path: string, fields: readonly string[]): Http.ClientRequest {
    const { authority, pathPrefix } = this.#target;
    const all = ["host", authority, ...fields];
    const headers = toHeaders(all);
    const { traceparent } = headers;
    const options = { ...this.#options, path: pathPrefix + path || "/", headers };
    // node:http joins several `cookie` values unless the headers are a list, which tracers of `request` would garble.
    const request = Array.isArray(headers["cookie"])
      ? new (loadBuiltin("node:http") as typeof Http).ClientRequest({ ...options, headers: all as never })
      : this.#http.request(options);
    // Otherwise node:http drops further response headers silently.
    request.maxHeadersCount = 0;
    // A tracer has replaced it with its own span's, which would detach the server's span from the call's.
    if (traceparent !== undefined && !request.headersSent) request.setHeader("traceparent", traceparent);
    // A mocking library wraps the agent, and asks it for the connection later.
    if (this.#isConnected || (request as { agent?: unknown }).agent !== this.#options.agent) return request;
    request.on("error", () => undefined).destroy();
    throw new Error('this runtime\'s node:http does not support createConnection; use httpVersion: "2"');
  }
}

function toHeaders(fields: readonly string[]): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = {};
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    headers[name] = Object.hasOwn(headers, name) ? [headers[name] as string | string[], value].flat() : value;
  }
  return headers;
}
