import { builtin, rejectNacos } from "@pipit/registry/internal";
import { getOrInsert, startPeerTimeout } from "@pipit/core/internal";
import type { Agent, IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Clock } from "@pipit/registry";
import { agentFor } from "./agent.ts";
import { RetryAfterError } from "./backoff.ts";
import { socketLookup } from "./look-up.ts";
import { type RegistryTlsOptions, type TlsSettings, tlsSettings } from "./tls.ts";

const defaultTimeoutMs = 5_000;
/** Health check interval while streams are open, in milliseconds. A dropped stream gives no signal by itself. */
const checkPeriodMs = 10_000;
/** Maximum characters in a response, or in one line of a stream. */
const maxTextChars = 64 * 1024 * 1024;

/** Options of {@link HttpClient}. */
export interface HttpClientOptions {
  /** HTTP(S) URLs of equivalent servers. The client fails over on a connection error or a 5xx status. */
  readonly endpoints: readonly URL[];
  readonly tls: RegistryTlsOptions | undefined;
  readonly clock: Clock;
  /** Timeout for a request, or for a stream's response headers, in milliseconds. Default 5,000. */
  readonly timeoutMs?: number | undefined;
  /** A cheap HTTP request that checks whether a registry server with open watch streams still responds. */
  readonly check?: HttpRequest | undefined;
  /** Whether a response says that only other servers can handle the request, which is then sent to the next one. */
  readonly isWrongServer?: ((response: HttpResponse) => boolean) | undefined;
}

/** An HTTP request without a host, which the client can send to any of its equivalent servers. */
export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** For a long poll, how long the server may hold the request, in milliseconds. Extends the timeout. */
  readonly waitMs?: number | undefined;
  /** Shortens the timeout if there is another server to try, in milliseconds. */
  readonly failOverMs?: number | undefined;
  /** Whether the process may exit while the request is open. */
  readonly isBackground?: boolean | undefined;
}

/** A response with its complete body. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** A response whose headers have arrived. The request timeout runs until `done` is called. */
interface Answer {
  readonly response: IncomingMessage;
  readonly endpoint: URL;
  readonly done: () => void;
}

/** An HTTP/1.1 client with failover, for short requests and line-delimited streams. */
export class HttpClient {
  readonly #options: HttpClientOptions;
  readonly #tls: () => Promise<TlsSettings>;
  /** Keep-alive agents by origin. */
  readonly #agents = new Map<string, Agent>();
  /** The open streaming HTTP responses (watches), each with the URL of its server. */
  readonly #streams = new Map<IncomingMessage, URL>();
  readonly #closing = new AbortController();
  #at = 0;
  #cancelCheck: (() => void) | undefined;

  constructor(options: HttpClientOptions) {
    this.#options = options;
    this.#tls = tlsSettings(options.tls ?? {}, options.clock);
  }

  /**
   * Sends a request and reads the response, whatever its status.
   * @throws Error if there is no response, or RetryAfterError if the server asks the client to wait
   */
  async request(request: HttpRequest): Promise<HttpResponse> {
    const { endpoints, isWrongServer } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      const at = this.#at;
      const response = await this.#read(await this.#send(request), request);
      if (attempt === endpoints.length || isWrongServer?.(response) !== true) return response;
      this.#leave(at);
    }
  }

  async #read({ response, done }: Answer, request: HttpRequest): Promise<HttpResponse> {
    try {
      let text = "";
      for await (const part of response) {
        text += part as string;
        if (text.length > maxTextChars) throw new Error("The registry server's response exceeds the size limit");
      }
      return { status: response.statusCode ?? 0, headers: response.headers, text: redact(text, response, request) };
    } finally {
      done();
    }
  }

  /**
   * Yields the lines of a streaming response until it ends or `signal` aborts. Does not keep the process alive.
   *
   * @param limitMs time after which an unfinished response is treated as a dead connection.
   * @throws Error if the connection breaks or its server fails the health check. An abort does not throw.
   */
  async *lines(request: HttpRequest, signal: AbortSignal, limitMs?: number): AsyncGenerator<string, void, undefined> {
    const { response, done, endpoint } = await this.#send(request);
    done();
    const tooLong = (): void => {
      response.destroy(new Error(`Timed out waiting for ${endpoint.host} to end its streaming response`));
    };
    const cancelLimit = limitMs === undefined ? undefined : startPeerTimeout(this.#options.clock, limitMs, tooLong);
    const end = (): void => {
      response.destroy();
    };
    signal.addEventListener("abort", end);
    if (signal.aborted) end();
    response.socket.unref();
    this.#streams.set(response, endpoint);
    this.#scheduleCheck();
    try {
      let rest = "";
      for await (const part of response) {
        // Splitting `rest + part` would scan a long line again for each of its parts.
        const lines = (part as string).split("\n");
        lines[0] = rest + (lines[0] as string);
        rest = lines.pop() ?? "";
        if (rest.length > maxTextChars)
          throw new Error("A line in the registry server's response exceeds the size limit");
        for (const line of lines) yield redact(line, response, request);
      }
      if (rest !== "") yield redact(rest, response, request);
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      cancelLimit?.();
      signal.removeEventListener("abort", end);
      this.#streams.delete(response);
      response.destroy();
    }
  }

  /** Closes all connections. Open and later requests fail. */
  close(): void {
    this.#closing.abort(new Error("The registry was closed"));
    this.#cancelCheck?.();
    for (const stream of this.#streams.keys()) stream.destroy();
    for (const agent of this.#agents.values()) agent.destroy();
  }

  /** Sends to the current server, and moves to the next server after a connection error, a 5xx status or a `Retry-After`. */
  async #send(request: HttpRequest): Promise<Answer> {
    const { endpoints } = this.#options;
    const at = this.#at;
    try {
      const answer = await this.#sendTo(endpoints[at % endpoints.length] as URL, request);
      const status = answer.response.statusCode ?? 0;
      if (status >= 500) this.#leave(at);
      const waitMs = status === 429 || status >= 500 ? retryAfterMs(answer.response) : Number.NaN;
      if (!(waitMs > 0)) return answer;
      const text = (await this.#read(answer, request)).text.slice(0, 200).trim();
      throw new RetryAfterError(`HTTP status ${status}, retry after ${waitMs / 1000} s: ${text}`, waitMs);
    } catch (error) {
      this.#leave(at);
      throw error;
    }
  }

  /** Moves on from the server at this position, unless a concurrent request has already failed over. */
  #leave(at: number): void {
    if (this.#at === at) this.#at += 1;
  }

  async #sendTo(endpoint: URL, message: HttpRequest): Promise<Answer> {
    const { method, path, headers, body, signal, isBackground } = message;
    const { clock } = this.#options;
    const timeoutMs = this.#timeoutMsOf(message);
    const isSecure = endpoint.protocol === "https:";
    const tls = isSecure ? await this.#tls() : undefined;
    this.#closing.signal.throwIfAborted();
    const module = builtin(isSecure ? "node:https" : "node:http");
    const agent = getOrInsert(this.#agents, endpoint.origin, () => agentFor(endpoint));
    const timedOut = new AbortController();
    const tunnelSignal = (): AbortSignal =>
      AbortSignal.any([timedOut.signal, this.#closing.signal, ...(signal ? [signal] : [])]);
    const options = { method, headers, lookup: socketLookup(), agent, signal, tunnelSignal, ...tls };
    const request = module.request(new URL(endpoint.pathname.replace(/\/$/, "") + path, endpoint), options);
    const done = startPeerTimeout(clock, timeoutMs, () => {
      const error = new Error(`No answer from ${endpoint.host} within ${timeoutMs / 1000} s`);
      timedOut.abort(error);
      request.destroy(error);
    });
    request.on("socket", (socket) => {
      socket.setKeepAlive(true, checkPeriodMs);
      if (isBackground === true) socket.unref();
    });
    try {
      // The error listener stays: the request also emits the errors that its response reports to the reader.
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on("response", resolve).on("error", reject).end(body);
      });
      return { response: response.setEncoding("utf8"), endpoint, done };
    } catch (error) {
      done();
      // The server closed the idle keep-alive connection just as it was reused.
      const isStale = request.reusedSocket && (error as NodeJS.ErrnoException).code === "ECONNRESET";
      if (isStale) return this.#sendTo(endpoint, message);
      throw error;
    }
  }

  #timeoutMsOf({ waitMs = 0, failOverMs }: HttpRequest): number {
    const { endpoints, timeoutMs = defaultTimeoutMs } = this.#options;
    return failOverMs !== undefined && endpoints.length > 1 ? Math.min(timeoutMs, failOverMs) : timeoutMs + waitMs;
  }

  #scheduleCheck(): void {
    this.#cancelCheck ??= this.#options.clock.after(checkPeriodMs, () => {
      void this.#check();
    });
  }

  /** Sends a health check request to every registry server from which a streaming response is being read. */
  async #check(): Promise<void> {
    await Promise.all(Array.from(new Set(this.#streams.values()), (endpoint) => this.#checkServer(endpoint)));
    this.#cancelCheck = undefined;
    if (this.#streams.size > 0) this.#scheduleCheck();
  }

  async #checkServer(endpoint: URL): Promise<void> {
    const { check } = this.#options;
    if (check === undefined) return;
    const streams = Array.from(this.#streams).filter(([, server]) => server === endpoint);
    try {
      await this.#read(await this.#sendTo(endpoint, check), check);
    } catch (error) {
      for (const [stream] of streams) stream.destroy(error as Error);
    }
  }
}

/** Reads `Retry-After`, which is seconds or a date (RFC 9110, 10.2.3), as milliseconds. NaN if absent or malformed. */
function retryAfterMs({ headers: { "retry-after": value = "", date = "" } }: IncomingMessage): number {
  // oxlint-disable-next-line no-restricted-globals -- both dates are from the server; no clock is read
  return /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.parse(date);
}

/** Parses a server's HTTP(S) URL. @throws TypeError if invalid, without quoting it, since it may contain a password */
export function parseEndpoint(option: string, text: string): URL {
  rejectNacos(text);
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.hostname === "") {
    throw new TypeError(`Option ${option}: expected a URL such as "https://10.0.0.1:2379"`);
  }
  if (url.username !== "" || url.password !== "") {
    throw new TypeError(
      `Option ${option}: expected a URL without a user and password; pass credentials as separate options`,
    );
  }
  return url;
}

/** Removes the request's token from an error response. A proxy's error page may quote it, and errors are logged. */
function redact(text: string, { statusCode = 0 }: IncomingMessage, { headers }: HttpRequest): string {
  const token = (headers?.["authorization"] ?? headers?.["x-consul-token"])?.replace(/^Bearer /, "");
  return statusCode >= 300 && token ? text.replaceAll(token, "…") : text;
}
