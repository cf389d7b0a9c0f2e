import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { formatAddress, isError, startPeerTimeout } from "@pipit/core/internal";
import { socketLookup } from "../remote/look-up.ts";
import type { TlsSettings } from "../remote/tls.ts";
import { afterReads, builtin, FrameReader, holdProcess } from "@pipit/registry/internal";
import type { Clock } from "@pipit/registry";
import { decodePayload, encodePayload, type Payload, prefixBytes } from "./payload.ts";

/** Interval of health checks, in milliseconds. Nacos closes a connection that is silent for 20 s. */
export const heartbeatMs = 5_000;
/** Timeout of a request, in milliseconds. */
export const timeoutMs = 5_000;
const maxMessageBytes = 64 * 1024 * 1024;
/** Nacos does not acknowledge the set-up, so it is polled at this interval, in milliseconds, and this often. */
const setUpPoll = { intervalMs: 50, maxTries: 40 };

/** The error codes of Nacos that need handling. */
export const nacosCodes = { configNotFound: 300, notSetUp: 301, invalidParameter: 400, forbidden: 403 };

/** An error response from Nacos. */
export class NacosError extends Error {
  override readonly name = "NacosError";
  readonly code: number;

  constructor(type: string, code: number, message: string) {
    super(`${type} failed with code ${code}: ${message}`);
    this.code = code;
  }
}

/** Whether an error is a response from Nacos with this code. */
export function hasNacosCode(error: unknown, code: number): error is NacosError {
  return error instanceof NacosError && error.code === code;
}

/** Options of {@link NacosConnection}. */
export interface NacosConnectionOptions {
  readonly host: string;
  /** The gRPC port. */
  readonly port: number;
  /** Selects among the addresses of `host`. See {@link socketLookup}. */
  readonly turn?: number;
  /** A paused tunnel to the server through a proxy. Default: a direct connection. */
  readonly tunnel?: Socket | undefined;
  readonly tls: TlsSettings | undefined;
  readonly clock: Clock;
  /** Receives the server's requests, which are already acknowledged. */
  readonly onPush: (push: Payload) => void;
}

/**
 * A gRPC connection to one Nacos server. The TCP connection is the session: Nacos drops its instances and subscriptions
 * when it closes. So this class never reconnects, unlike a gRPC channel. It keeps the process alive only for requests.
 */
export class NacosConnection {
  /** Resolves with the reason when the connection has closed. */
  readonly ended: Promise<Error>;
  readonly #options: NacosConnectionOptions;
  readonly #address: string;
  readonly #session: ClientHttp2Session;
  #end: (reason: Error) => void = () => {};
  #reason: Error | undefined;
  #clientIp = "";
  #requests = 0;

  constructor(options: NacosConnectionOptions) {
    const { host, port, tunnel, tls } = options;
    this.#options = options;
    this.#address = formatAddress(host, port);
    this.ended = new Promise((resolve) => (this.#end = resolve));
    const url = `${tls === undefined ? "http" : "https"}://${this.#address}`;
    // With TLS, Node starts the handshake on `socket`. Without, it takes a socket only from `createConnection`.
    const through = tunnel && (tls === undefined ? { createConnection: () => tunnel } : { socket: tunnel });
    this.#session = builtin("node:http2").connect(url, { lookup: socketLookup(options.turn), ...tls, ...through });
    this.#session.on("connect", (_, socket) => (this.#clientIp = socket.localAddress ?? ""));
    this.#session.on("error", (error: Error) => this.close(error));
    this.#session.on("close", () => this.close());
    this.#session.unref();
  }

  /** Opens the stream for the server's requests, and resolves once the server accepts ours. */
  async setUp(): Promise<void> {
    await this.request("ServerCheckRequest", {});
    const stream = this.#call("/BiRequestStream/requestBiStream", (push) => {
      const { requestId } = push.body as { requestId?: string };
      const body = { requestId, resultCode: 200 };
      stream.write(encodePayload({ type: push.type.replace(/Request$/, "Response"), body }, this.#clientIp));
      if (push.type === "ConnectResetRequest") this.close(new Error(`${this.#address} asked clients to reconnect`));
      else this.#options.onPush(push);
    });
    stream.on("end", () => this.close()).on("close", () => this.close());
    // Nacos accepts instances only from connections with the label "naming". Configuration needs no label.
    const body = { clientVersion: "Pipit", tenant: "", labels: { source: "sdk", module: "naming" } };
    stream.write(encodePayload({ type: "ConnectionSetupRequest", body }, this.#clientIp));
    for (let tries = 1; ; tries++) {
      try {
        return await this.#checkHealth();
      } catch (error) {
        if (!hasNacosCode(error, nacosCodes.notSetUp) || tries === setUpPoll.maxTries) throw error;
        await holdProcess(new Promise<void>((resolve) => this.#options.clock.after(setUpPoll.intervalMs, resolve)));
      }
    }
  }

  /**
   * Sends a request. A timeout closes the connection, since the request may still take effect.
   * @throws NacosError for an error response; Error if there is no response
   */
  async request<T>(type: string, fields: object, accessToken?: string): Promise<T> {
    if (this.#reason !== undefined) throw this.#reason;
    const timeOut = (): void => this.close(new Error(`No answer from ${this.#address} within ${timeoutMs / 1000} s`));
    const cancel = startPeerTimeout(this.#options.clock, timeoutMs, timeOut);
    const answer = new Promise<Payload>((resolve, reject) => {
      const body = { ...fields, requestId: String(++this.#requests), headers: {} };
      this.#call("/Request/request", resolve)
        .on("close", () => reject(this.#reason ?? new Error(`${this.#address} did not answer ${type}`)))
        .end(encodePayload({ type, body }, this.#clientIp, accessToken));
    });
    const { body } = await holdProcess(answer).finally(cancel);
    const { resultCode, errorCode, message } = body as { resultCode: number; errorCode?: number; message?: string };
    if (resultCode === 200) return body as T;
    throw new NacosError(type, errorCode || resultCode, message ?? "no message");
  }

  close(reason: Error = new Error(`${this.#address} closed the connection`)): void {
    if (this.#reason !== undefined) return;
    this.#reason = reason;
    // After a GOAWAY, Node can report each refused stream from inside a native loop over them. Destroying the session
    // there frees the other streams, and crashes the process. A microtask would still run inside that loop.
    afterReads(() => this.#session.destroy());
    this.#end(reason);
  }

  /** Sends a health check, and schedules the next one if it succeeds. */
  async #checkHealth(): Promise<void> {
    await this.request("HealthCheckRequest", {});
    this.#options.clock.after(heartbeatMs, () => {
      this.#checkHealth().catch((error: Error) => this.close(error));
    });
  }

  /** Starts a gRPC call. A stream error or a malformed message closes the connection. */
  #call(path: string, onMessage: (payload: Payload) => void): ClientHttp2Stream {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
    const reader = new FrameReader(readLength, prefixBytes);
    return this.#session
      .request(headers)
      .on("error", (error: Error) => this.close(isError(error.cause) ? error.cause : error))
      .on("data", (chunk: Buffer) => {
        if (this.#reason !== undefined) return;
        try {
          for (const message of reader.push(chunk)) onMessage(decodePayload(message));
        } catch (error) {
          this.close(error as Error);
        }
      });
  }
}

function readLength(prefix: Buffer): number {
  const length = prefix.readUInt32BE(1);
  if (prefix[0] === 0 && length <= maxMessageBytes) return length;
  throw new Error("Expected an uncompressed gRPC message of at most 64 MiB from Nacos");
}
