import { RegistryRefusal } from "../driver/index.ts";
import { HttpClient, type HttpRequest, type HttpResponse } from "../remote/http-client.ts";
import type { RegistryTlsOptions } from "../remote/tls.ts";
import type { Clock } from "../system/clock.ts";

/** Maximum characters of a response quoted in an error. */
const maxShownChars = 200;

/** Options of {@link ConsulClient}. */
export interface ConsulClientOptions {
  readonly agent: URL;
  readonly token: (() => Promise<string>) | undefined;
  readonly tls: RegistryTlsOptions | undefined;
  readonly clock: Clock;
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

  constructor({ agent, token, tls, clock }: ConsulClientOptions) {
    this.#http = new HttpClient({ endpoints: [agent], tls, clock });
    this.#token = token;
  }

  async get<T>(path: string): Promise<T> {
    return JSON.parse(checked(await this.#send({ method: "GET", path })).text) as T;
  }

  async put(path: string, body: object): Promise<void> {
    checked(await this.#send({ method: "PUT", path, body: JSON.stringify(body) }));
  }

  /** Updates or deregisters a service or check. Returns false if the agent does not know it. */
  async update(path: string, id: string): Promise<boolean> {
    const response = await this.#send({ method: "PUT", path: `${path}/${encodeURIComponent(id)}` });
    if (isUnknown(response)) return false;
    checked(response);
    return true;
  }

  /**
   * Runs a blocking query for a list, which returns once its index differs from `index`, or after `waitMs`.
   * @throws RegistryRefusal if the list is empty because of ACLs, which Consul reports since 1.11
   */
  async query<T>(path: string, { index, waitMs, signal }: BlockingQuery): Promise<{ result: T[]; index: number }> {
    // Consul adds up to a sixteenth as jitter.
    const poll = { signal, waitMs: index === 0 ? 0 : Math.ceil(waitMs + waitMs / 16) };
    const request = { method: "GET", path: `${path}?index=${index}&wait=${waitMs}ms`, poll } as const;
    const { text, headers } = checked(await this.#send(request));
    const result = JSON.parse(text) as T[];
    if (result.length === 0 && headers["x-consul-results-filtered-by-acls"] === "true") {
      throw new RegistryRefusal("ACLs hide all instances: the token needs service:read and node:read");
    }
    return { result, index: Number(headers["x-consul-index"]) };
  }

  close(): void {
    this.#http.close();
  }

  async #send(request: HttpRequest): Promise<HttpResponse> {
    const token = await this.#token?.();
    return this.#http.request({ ...request, headers: token === undefined ? {} : { "x-consul-token": token } });
  }
}

/** Older agents report an unknown service or check with the status 500, so only the text identifies it. */
function isUnknown({ status, text }: HttpResponse): boolean {
  return status === 404 || (status === 500 && /unknown (service|check)|does not have associated TTL/i.test(text));
}

function checked(response: HttpResponse): HttpResponse {
  const { status, text } = response;
  if (status === 200) return response;
  const message = `HTTP status ${status}: ${text.slice(0, maxShownChars).trim()}`;
  throw status === 400 || status === 403 ? new RegistryRefusal(message) : new Error(message);
}
