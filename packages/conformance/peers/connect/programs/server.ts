// The server under test. The suite's `service.proto` describes what each method must do.
import { setTimeout as sleep } from "node:timers/promises";
import { type Context, createServer, RpcError } from "pipit";
import type {
  Any,
  Request,
  RequestInfo,
  Response,
  ResponseDefinition,
  ServerCompatRequest,
  SuiteError,
} from "./messages.ts";
import { addHeaders, type Generated, Suite, toHeaders, type TransportFactory } from "./suite.ts";

/** Starts the server that the runner asks for, and reports its address. The runner ends it with SIGTERM. */
export async function main(generated: Generated, createTransport: TransportFactory): Promise<void> {
  const suite = new Suite(generated, "server");
  const wanted = (await suite.read("ServerCompatRequest").next()).value as ServerCompatRequest;
  const { serverCreds, clientTlsCert, messageReceiveLimit } = wanted;
  const tls = serverCreds && {
    cert: Buffer.from(serverCreds.cert),
    key: Buffer.from(serverCreds.key),
    ...(clientTlsCert.length > 0 && { ca: Buffer.from(clientTlsCert), requestClientCert: true }),
  };
  const server = createServer({ limits: { maxReceiveMessageBytes: messageReceiveLimit || undefined } });
  server.handle(suite.contract(true), new Handlers(suite) as never); // without `unimplemented`
  const transport = createTransport({ proto: suite.proto, tls, wanted });
  const { host, port } = await server.listen({ host: "127.0.0.1", transport });
  suite.write("ServerCompatResponse", { host, port, pemCert: tls?.cert ?? new Uint8Array() });
  process.on("SIGTERM", () => process.exit(0));
}

class Handlers {
  readonly #suite: Suite;

  constructor(suite: Suite) {
    this.#suite = suite;
  }

  unary(request: Request, context: Context): Promise<Response> {
    return this.#reply("UnaryRequest", [request], context);
  }

  idempotentUnary(request: Request, context: Context): Promise<Response> {
    return this.#reply("IdempotentUnaryRequest", [request], context);
  }

  async clientStream(requests: AsyncIterable<Request>, context: Context): Promise<Response> {
    const all: Request[] = [];
    for await (const request of requests) all.push(request);
    return this.#reply("ClientStreamRequest", all, context);
  }

  serverStream(request: Request, context: Context): AsyncIterable<Response> {
    const definition = request.responseDefinition;
    setMetadata(context, definition);
    return this.#replies(context, definition, infoOf(context, [this.#suite.pack("ServerStreamRequest", request)]), 0);
  }

  async *bidiStream(requests: AsyncIterable<Request>, context: Context): AsyncGenerator<Response> {
    let first: Request | undefined;
    let unanswered: Any[] = [];
    let sent = 0;
    for await (const request of requests) {
      if (first === undefined) setMetadata(context, (first = request).responseDefinition);
      unanswered.push(this.#suite.pack("BidiStreamRequest", request));
      if (first.fullDuplex !== true) continue;
      const data = first.responseDefinition?.responseData?.[sent];
      if (data === undefined) break;
      const requestInfo = sent++ === 0 ? infoOf(context, unanswered) : { requestHeaders: [], requests: unanswered };
      unanswered = [];
      context.sendMetadata();
      await delay(context, first.responseDefinition);
      yield { payload: { data, requestInfo } };
    }
    yield* this.#replies(context, first?.responseDefinition, infoOf(context, unanswered), sent);
  }

  async #reply(type: string, requests: readonly Request[], context: Context): Promise<Response> {
    const definition = requests[0]?.responseDefinition;
    const packed = requests.map((request) => this.#suite.pack(type, request));
    const requestInfo = infoOf(context, packed);
    setMetadata(context, definition);
    await delay(context, definition);
    const response = definition?.response;
    if (response?.type === "error") throw this.#errorOf(response.value, requestInfo);
    return { payload: { data: response?.value ?? new Uint8Array(), requestInfo } };
  }

  /** Sends the headers, the replies from index `from` on, and then the error. */
  async *#replies(context: Context, definition: ResponseDefinition | undefined, info: RequestInfo, from: number) {
    const all = definition?.responseData ?? [];
    context.sendMetadata();
    for (const [index, data] of [...all.entries()].slice(from)) {
      await delay(context, definition);
      yield { payload: { data, ...(index === 0 && { requestInfo: info }) } };
    }
    if (definition?.error !== undefined) throw this.#errorOf(definition.error, all.length === 0 ? info : undefined);
  }

  #errorOf({ code, message = "", details }: SuiteError, info: RequestInfo | undefined): RpcError {
    const echo = info === undefined ? [] : [this.#suite.pack("ConformancePayload.RequestInfo", info)];
    return new RpcError(code === "canceled" ? "cancelled" : code, message, { details: [...details, ...echo] });
  }
}

function infoOf(context: Context, requests: readonly Any[]): RequestInfo {
  const leftMs = context.remainingMs();
  const timeout = Number.isFinite(leftMs) && { timeoutMs: Math.floor(leftMs) };
  return { requestHeaders: toHeaders(context.metadata), requests, ...timeout };
}

function setMetadata(context: Context, definition: ResponseDefinition | undefined): void {
  addHeaders(context.replyMetadata, definition?.responseHeaders);
  addHeaders(context.trailers, definition?.responseTrailers);
}

async function delay({ signal }: Context, definition: ResponseDefinition | undefined): Promise<void> {
  if (definition?.responseDelayMs) await sleep(definition.responseDelayMs, undefined, { signal });
}
