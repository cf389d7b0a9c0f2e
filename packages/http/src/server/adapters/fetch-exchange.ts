import type { Method, RpcError, StreamPeer } from "@pipit/core";
import { type CallEnvironment, emitWarning, extendRequest, isWorkerd, methodPath, warn } from "@pipit/core/internal";
import { fieldOf } from "@pipit/grpc/internal";
import { bodyFlow, BodyWindow } from "../../support/body-window.ts";
import { type BodyHandler, bodyWasRead, type Chunk, Exchange } from "../exchange/exchange.ts";
import type { Router } from "../router.ts";
import { errorOfFailedBody } from "./host-errors.ts";
import type { ConnectionOwner, OwnedExchange } from "./node-connection.ts";

/** A `Request` does not say where it came from. */
const unknownPeer: StreamPeer = { address: "unknown", secure: false, local: false };

/** Unread bytes of a streamed response at which backpressure starts. Also the largest body that is read in one step. */
const bufferBytes = 64 * 1024;

/** A stream that has sent no headers for this long causes a warning, in milliseconds. */
const missingHeadersMs = 60_000;

/** The handlers that have warned about missing headers. */
const warned = new WeakSet<Router>();

const noTraffic = { sentBytes: 0 };

/** Serves a `Request` of the Fetch API. Resolves when the response headers are known. */
export function serveFetch(
  router: Router,
  owner: ConnectionOwner,
  request: Request,
  environment: CallEnvironment,
): Promise<Response> {
  return new Promise((resolve) => {
    const exchange = new FetchExchange(router, owner, request, environment, resolve);
    owner.onExchangeStart(exchange);
    router.serve(exchange);
    exchange.watchSignal();
  });
}

/** Hono's adapter writes a plain object as it is, but builds `Headers` from pairs, which only repeated names need. */
function toHeadersInit(fields: readonly string[]): Record<string, string> | [string, string][] {
  const byName: Record<string, string> = {};
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    // Also true for `__proto__`, which an assignment would drop.
    if (name in byName)
      return Array.from({ length: fields.length / 2 }, (_, n) => fields.slice(2 * n, 2 * n + 2) as [string, string]);
    byName[name] = fields[i + 1] as string;
  }
  return byName;
}

/** Uses `request.body` and `request.signal` only when needed: Hono builds them lazily, at the cost of a small call. */
class FetchExchange extends Exchange implements OwnedExchange {
  openIndex = -1;
  readonly stream: BodyWindow = new BodyWindow(this);
  readonly #router: Router;
  readonly #owner: ConnectionOwner;
  readonly #request: Request;
  readonly #resolve: (response: Response) => void;
  /** Cloudflare would stop a request whose client has left before its memory is released. */
  readonly #endRequest = isWorkerd ? extendRequest() : undefined;
  #controller: ReadableStreamDefaultController<Uint8Array> | undefined = undefined;
  /** Settles when a paused body may be read again. */
  #resumed: Promise<void> | undefined = undefined;
  #resume: (() => void) | undefined = undefined;
  #stopHeadersTimer: (() => void) | undefined = undefined;
  #isReadingWhole = false;
  #isOpen = true;

  constructor(
    router: Router,
    owner: ConnectionOwner,
    request: Request,
    environment: CallEnvironment,
    resolve: (response: Response) => void,
  ) {
    const messages = router.context.messages(bodyFlow(), "server", router.options, noTraffic);
    const source = { running: 0, memory: messages.memory };
    const [, authority = "", url = "/"] = /^[^/]*\/\/([^/]*)([^#]+)?/.exec(request.url) ?? [];
    const fields: string[] = [];
    for (const [name, value] of request.headers) fields.push(name, value);
    const head = { method: request.method, url, authority: fieldOf(fields, "host") ?? authority, fields };
    super({ peer: unknownPeer, identity: undefined, source, messages }, head, environment);
    this.#router = router;
    this.#owner = owner;
    this.#request = request;
    this.#resolve = resolve;
  }

  get isWritable(): boolean {
    return (this.#controller?.desiredSize ?? 1) > 0;
  }

  override refusal(method: Method | undefined): RpcError | undefined {
    return this.#owner.admit(this, method);
  }

  /** Some hosts report that a client has left only by cancelling the response, which does not exist yet. */
  override onHeadersDeferred(method: Method): void {
    const router = this.#router;
    if (!this.#isOpen || this.#controller !== undefined || warned.has(router)) return;
    const warnOnce = (): void => {
      if (warned.has(router)) return;
      warned.add(router);
      emitWarning(
        `The stream ${methodPath(method)} has sent no response headers for a minute. Until it does, it sends no ` +
          "heartbeats, and may outlive its client. Declare it with subscription: true, or pass flushHeaders: true to httpHandler",
      );
    };
    this.#stopHeadersTimer = router.options.clock.after(missingHeadersMs, warnOnce, { background: true });
  }

  /** Cancels the call when the client disconnects, unless it has ended or is about to start. */
  watchSignal(): void {
    if (!this.#isOpen || this.#isReadingWhole) return;
    const { signal } = this.#request;
    if (signal.aborted) this.#onDisconnect();
    else signal.addEventListener("abort", () => this.#onDisconnect(), { once: true });
  }

  read(handler: BodyHandler): void {
    const length = fieldOf(this.fields, "content-length");
    this.#isReadingWhole = length !== undefined && Number(length) <= bufferBytes;
    const reading = this.#isReadingWhole ? this.#readWhole(handler) : this.#readChunks(handler);
    reading.catch((error: unknown) => {
      warn(error);
      this.#cut();
    });
  }

  setPaused(isPaused: boolean): void {
    this.#resume?.();
    this.#resumed = isPaused ? new Promise((resolve) => (this.#resume = resolve)) : undefined;
  }

  write(bytes: Uint8Array): void {
    if (this.#isOpen) this.#controller?.enqueue(bytes);
  }

  end(bytes: Uint8Array): void {
    this.write(bytes);
    if (this.#close()) this.#controller?.close();
  }

  protected send(status: number, fields: string[], body: Chunk | undefined): void {
    this.#stopHeadersTimer?.();
    if (this.#owner.closesConnection(this.fields)) fields.push("connection", "close");
    const headers = toHeadersInit(fields);
    if (body !== undefined) this.#close();
    const content = body === undefined ? this.#createStream() : body.length === 0 ? null : body;
    // By default, workerd would compress a body with `content-encoding` again.
    const init = isWorkerd ? { status, headers, encodeBody: "manual" } : { status, headers };
    this.#resolve(new Response(content as string | null, init));
  }

  destroy(): void {
    if (this.handler?.endForShutdown?.() !== true) this.#cut();
  }

  #cut(): void {
    this.#abort("unavailable", "The server is closing");
  }

  #createStream(): ReadableStream<Uint8Array> {
    return new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          this.#controller = controller;
        },
        // Deferred, because `enqueue` pulls while the handler is still sending.
        pull: () => Promise.resolve().then(() => (this.isWritable ? this.handler?.onWritable() : undefined)),
        cancel: () => {
          this.#controller = undefined;
          this.#onDisconnect();
        },
      },
      { highWaterMark: bufferBytes, size: (chunk) => chunk?.length ?? 0 },
    );
  }

  async #readWhole(handler: BodyHandler): Promise<void> {
    if (this.#request.bodyUsed) return handler.onUnreadable(bodyWasRead());
    let buffer: ArrayBuffer;
    try {
      buffer = await this.#request.arrayBuffer();
    } catch (error) {
      return this.#onReadError(handler, error);
    }
    handler.onData(new Uint8Array(buffer), 0, buffer.byteLength, true);
    handler.onEnd();
    this.#isReadingWhole = false;
    this.watchSignal();
  }

  async #readChunks(handler: BodyHandler): Promise<void> {
    if (this.#request.bodyUsed) return handler.onUnreadable(bodyWasRead());
    const reader = (this.#request.body as ReadableStream<Uint8Array> | null)?.getReader();
    if (reader === undefined) return handler.onEnd();
    while (this.#isOpen) {
      const next = await reader.read().catch((error: unknown) => this.#onReadError(handler, error));
      if (next === undefined || !this.#isOpen) break;
      if (next.done) return handler.onEnd();
      this.stream.take(next.value.length);
      handler.onData(next.value, 0, next.value.length, false);
      this.stream.update();
      if (this.#isOpen && this.#resumed !== undefined) await this.#resumed;
    }
    reader.releaseLock();
  }

  #onReadError(handler: BodyHandler, cause: unknown): undefined {
    const error = !this.#isOpen || this.#request.signal.aborted ? undefined : errorOfFailedBody(cause);
    if (error === undefined) this.#onDisconnect();
    else handler.onUnreadable(error);
  }

  #onDisconnect(): undefined {
    this.#abort("closed", "The client closed the connection");
  }

  #abort(cause: "closed" | "unavailable", message: string): void {
    if (!this.#isOpen) return;
    this.handler?.onAbort(cause, message);
    this.#close();
    if (this.#controller === undefined) this.#resolve(new Response(null, { status: cause === "closed" ? 499 : 503 }));
    // The missing last envelope tells the client. Frameworks would log an error of the stream.
    else this.#controller.close();
  }

  /** Returns false if the exchange had ended already. */
  #close(): boolean {
    if (!this.#isOpen) return false;
    this.#isOpen = false;
    this.#stopHeadersTimer?.();
    this.#resume?.();
    this.connection.messages.memory.close();
    this.connection.messages.stalled.stop();
    this.#owner.onExchangeEnd(this);
    this.#endRequest?.();
    return true;
  }
}
