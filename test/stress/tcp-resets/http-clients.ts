// The clients of one life in the table of HTTP's resets.
import { once } from "node:events";
import * as http1 from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { createClient, type PipitClient, type Transport } from "pipit";
import { http } from "pipit/http";
import { thriftHttp } from "pipit/thrift/http";
import { tcpStreams } from "pipit/transport-tcp";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";
import { ca, type Mount } from "./http-mounts.ts";
import { basePath, echoIdl } from "./http-server.ts";

/** A request of a third-party client. The default is a POST of JSON. */
export interface RawRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

/** No deadline may cancel a handler that a reset should have cancelled. */
export const timeoutMs = 600_000;

/** Pipit's clients last for the whole life, so they must recover. Third-party requests each open a connection. */
export class Clients implements AsyncDisposable {
  /** The URL of the mounted handler. */
  readonly url: string;
  readonly #mount: Mount;
  readonly #port: number;
  readonly #tls: { readonly ca: Buffer } | undefined;
  readonly #clients = new Map<string, PipitClient>();
  readonly #sockets: Socket[] = [];

  constructor(mount: Mount, port: number) {
    this.url = `${mount.isSecure ? "https" : "http"}://127.0.0.1:${port}${basePath}`;
    this.#mount = mount;
    this.#port = port;
    this.#tls = mount.isSecure ? { ca } : undefined;
  }

  get connect(): PipitClient {
    const { httpVersion } = this.#mount;
    return this.#client("connect", this.url, () => http({ httpVersion, tls: this.#tls, assumeGzip: true }));
  }

  get thrift(): PipitClient {
    const { httpVersion } = this.#mount;
    return this.#client("thrift", this.url, () => thriftHttp({ httpVersion, tls: this.#tls, idl: echoIdl }));
  }

  get webSocket(): PipitClient {
    const target = this.url.replace("http", "ws");
    return this.#client("webSocket", target, () => webSocketOver(tcpStreams({ tls: this.#tls })));
  }

  /** Sends a request in the mount's version of HTTP, and returns the status once the response has ended. */
  statusOf(path: string, { method = "POST", headers, body }: RawRequest): Promise<number | undefined> {
    const request = { method, body, headers: { "content-type": "application/json", ...headers } };
    const url = new URL(this.url + path);
    return this.#mount.httpVersion === "2" ? statusOverHttp2(url, request) : statusOverHttp1(url, request);
  }

  /** Writes to a new plain connection, which stays open until the end of the life, and returns it. */
  write(request: string): Socket {
    const socket = connect(this.#port, "127.0.0.1").on("error", () => {});
    this.#sockets.push(socket);
    socket.write(request);
    return socket;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(Array.from(this.#clients.values(), (client) => client.close({ graceMs: 0 })));
  }

  #client(name: string, target: string, transport: () => Transport): PipitClient {
    const connection = { backoff: { baseMs: 10, maxMs: 50 }, connectTimeoutMs: timeoutMs };
    const client =
      this.#clients.get(name) ?? createClient({ target, transport: transport(), connection, defaults: { timeoutMs } });
    this.#clients.set(name, client);
    return client;
  }
}

async function statusOverHttp1(url: URL, { method, headers, body }: RawRequest): Promise<number | undefined> {
  const request = (url.protocol === "https:" ? https : http1).request(url, { method, headers, ca, agent: false });
  try {
    if (headers?.["expect"] !== undefined) await once(request, "continue");
    const [response] = (await once(request.on("error", () => {}).end(body), "response")) as [http1.IncomingMessage];
    await text(response);
    return response.statusCode;
  } finally {
    request.destroy();
  }
}

function statusOverHttp2(url: URL, { method, headers, body }: RawRequest): Promise<number | undefined> {
  const session = http2.connect(url.origin, { ca });
  return new Promise<number | undefined>((resolve, reject) => {
    session.on("error", reject);
    const stream = session.request({ ...headers, ":method": method, ":path": url.pathname }, { endStream: false });
    stream.on("response", (response) => stream.resume().on("end", () => resolve(response[":status"])));
    stream.on("error", reject).on("close", () => reject(new Error("The stream has closed")));
    stream.end(body);
  }).finally(() => session.destroy());
}
