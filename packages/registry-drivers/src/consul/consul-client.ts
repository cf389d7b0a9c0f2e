import { RegistryRefusal } from "../driver/index.ts";
import { HttpClient, type HttpRequest, type HttpResponse } from "../remote/http-client.ts";
import type { RegistryTlsOptions } from "../remote/tls.ts";
import type { Clock } from "@pipit/registry";
import { RequestQueue } from "./request-queue.ts";

/** Characters quoted in an error from each end of a long response. Consul gives its reason last. */
const shownChars = 200;
/** Connections for reads that do not block, and again for writes, so that heartbeats never wait for a slow read. */
const queueConnections = 2;

/** Options of {@link ConsulClient}. */
export interface ConsulClientOptions {
  readonly agent: URL;
  readonly token: (() => Promise<string>) | undefined;
  readonly tls: RegistryTlsOptions | undefined;
  readonly clock: Clock;
}

/** A list, and the index at which it last changed. */
export interface IndexedList<T> {
  readonly result: T[];
  readonly index: number;
  /** The JSON of `result`. */
  readonly text: string;
}

interface BlockingQuery {
  readonly index: number;
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

/** A client for the HTTP API of one Consul agent. Methods throw a `RegistryRefusal` for the statuses 400 and 403. */
export class ConsulClient {
  readonly #http: HttpClient;
  readonly #token: ConsulClientOptions["token"];
  readonly #reads = new RequestQueue(queueConnections);
  readonly #writes = new RequestQueue(queueConnections);

  constructor({ agent, token, tls, clock }: ConsulClientOptions) {
    this.#http = new HttpClient({ endpoints: [agent], tls, clock });
    this.#token = token;
  }

  /** The ACL token that the next request would carry. */
  async token(): Promise<string | undefined> {
    return this.#token?.();
  }

  /** Reads from any Consul server, as Consul's DNS does, so it works without a leader. */
  async get<T>(path: string): Promise<T> {
    return JSON.parse(checked(await this.#send({ method: "GET", path: `${path}?stale` }, this.#reads)).text) as T;
  }

  async put(path: string, body: object): Promise<void> {
    checked(await this.#send({ method: "PUT", path, body: JSON.stringify(body) }, this.#writes));
  }

  /** Updates or deregisters a service or check. Returns false if the agent does not know it. */
  async update(path: string, id: string): Promise<boolean> {
    const response = await this.#send({ method: "PUT", path: `${path}/${encodeURIComponent(id)}` }, this.#writes);
    if (isUnknown(response)) return false;
    checked(response);
    return true;
  }

  /** Like {@link get}, for a list of instances. */
  async list<T>(path: string, signal?: AbortSignal): Promise<IndexedList<T>> {
    return listOf(await this.#send({ method: "GET", path: `${path}?index=0&stale`, signal }, this.#reads));
  }

  /**
   * Reads a list from the agent's cache, which the agent keeps current. Repeating it puts no load on the servers.
   *
   * @param last the previous list, whose `result` is returned again if nothing has changed
   */
  async poll<T>(path: string, signal: AbortSignal, last?: IndexedList<T>): Promise<IndexedList<T>> {
    const request = { method: "GET", path: `${path}?stale&cached`, signal, isBackground: true } as const;
    return listOf(await this.#send(request, this.#reads), last);
  }

  /**
   * Runs a blocking query for a list, which returns once its index differs from `index`, or after `waitMs`. It needs a
   * leader, and a connection of its own.
   *
   * @param last as in {@link poll}
   */
  async query<T>(
    path: string,
    { index, waitMs, signal }: BlockingQuery,
    last?: IndexedList<T>,
  ): Promise<IndexedList<T>> {
    // Consul adds up to a sixteenth as jitter.
    const blocking = index === 0 ? {} : { waitMs: Math.ceil(waitMs + waitMs / 16), isBackground: true };
    const query = `index=${index}&wait=${waitMs}ms`;
    return listOf(await this.#send({ method: "GET", path: `${path}?${query}`, signal, ...blocking }), last);
  }

  close(): void {
    this.#http.close();
  }

  async #send(request: HttpRequest, queue?: RequestQueue): Promise<HttpResponse> {
    const token = await this.token();
    const send = (): Promise<HttpResponse> =>
      this.#http.request({ ...request, headers: token === undefined ? {} : { "x-consul-token": token } });
    return queue === undefined ? send() : queue.run(send, request.signal);
  }
}

/** @throws RegistryRefusal if the list is empty because of ACLs, which Consul reports since 1.11 */
function listOf<T>(response: HttpResponse, last?: IndexedList<T>): IndexedList<T> {
  const { text, headers } = checked(response);
  const result = text === last?.text ? last.result : (JSON.parse(text) as T[]);
  if (result.length === 0 && headers["x-consul-results-filtered-by-acls"] === "true") {
    throw new RegistryRefusal("ACLs hide all instances: the token needs service:read and node:read");
  }
  return { result, index: Number(headers["x-consul-index"]), text };
}

/** Older agents report an unknown service or check with the status 500, so only the text identifies it. */
function isUnknown({ status, text }: HttpResponse): boolean {
  return status === 404 || (status === 500 && /unknown (service|check)|does not have associated TTL/i.test(text));
}

function checked(response: HttpResponse): HttpResponse {
  const { status, text } = response;
  if (status === 200) return response;
  const shown = text.length > 2 * shownChars ? `${text.slice(0, shownChars)}…${text.slice(-shownChars)}` : text;
  const message = `HTTP status ${status}: ${shown.trim()}`;
  throw status === 400 || status === 403 ? new RegistryRefusal(message) : new Error(message);
}
