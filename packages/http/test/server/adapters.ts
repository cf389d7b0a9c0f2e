// One way to send an HTTP request to a server through each of its four adapters.
import { once } from "node:events";
import {
  Agent,
  createServer as createHttpServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request,
} from "node:http";
import { connect } from "node:http2";
import type { AddressInfo } from "node:net";
import { Readable, type Writable } from "node:stream";
import { describe, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bytes, string, struct, u64 } from "@pipit/codec";
import { bidi, clientStream, type Implementation, oneway, RpcError, serverStream, service, unary } from "@pipit/core";
import { parseProto } from "@pipit/protobuf";
import { createServer, memoryReplyStore, type Server, type ServerOptions } from "@pipit/server";
import { http, httpHandler, type HttpHandlerOptions } from "../../src/index.ts";
import { toEnvelope } from "../../src/rules/envelope.ts";

const Text = struct({ text: string });
export const Shop = service("shop.Shop", {
  echo: unary(Text, Text, { errors: { soldOut: struct({ id: u64 }) } }),
  read: unary(Text, Text, { idempotency: "safe" }),
  pay: unary(Text, Text, { idempotency: "once" }),
  zip: unary(Text, Text, { compress: true }),
  stock: unary(struct({ id: u64, blob: bytes }), struct({ id: u64, blob: bytes })),
  untyped: unary(),
  watch: serverStream(Text, Text, { compress: true }),
  upload: clientStream(Text, Text),
  chat: bidi(Text, Text),
  notify: oneway(Text),
});

export const Greeter = service("hello.Greeter", { sayHello: unary(Text, Text), ping: unary(Text, Text) });
export const greeterProto = parseProto(`
  syntax = "proto3";
  package hello;
  service Greeter { rpc SayHello(Text) returns (Text); rpc ping(Text) returns (Text); }
  message Text { string text = 1; }`);

const echo = <T>(value: T): T => value;
export const shopHandlers: Implementation<typeof Shop> = {
  echo({ text }, context) {
    if (text === "sold") throw context.error("soldOut", { id: 2n ** 63n });
    if (text === "cancel") throw new RpcError("cancelled", "Never mind");
    return { text };
  },
  read: echo,
  pay: echo,
  zip: echo,
  stock: echo,
  untyped: echo,
  watch: (item) => [item, item],
  async upload(items) {
    return { text: (await collect(items)).map(({ text }) => text).join("") };
  },
  chat: echo,
  notify: () => undefined,
};

/** A request. The default is a POST of JSON. A header whose value is undefined is left out. */
export interface Init {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string | undefined>>;
  /** An iterable is sent without a `content-length`, and only as fast as the server reads it. */
  readonly body?: string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array> | undefined;
  readonly signal?: AbortSignal;
}

export interface Setup {
  readonly server?: ServerOptions;
  readonly http?: HttpHandlerOptions;
  readonly handlers?: Partial<Implementation<typeof Shop>>;
}

export interface Site {
  readonly server: Server;
  /** The `host` of requests. */
  readonly host: string;
  /** Sends a request. A path without a leading slash is a method of {@link Shop}. */
  send(path: string, init?: Init): Promise<Response>;
}

type Send = (path: string, init: Init & { method: string; headers: Record<string, string> }) => Promise<Response>;
type Adapter = (t: TestContext, server: Server, options: HttpHandlerOptions) => Promise<[host: string, send: Send]>;

const adapters: Readonly<Record<string, Adapter>> = {
  "HTTP/1.1 on a port": async (t, server, options) =>
    overHttp1(t, (await server.listen({ transport: http(options) })).port),
  async "HTTP/2 on a port"(t, server, options) {
    const host = `127.0.0.1:${(await server.listen({ transport: http(options) })).port}`;
    const session = connect(`http://${host}`).on("error", () => undefined);
    t.after(() => session.destroy());
    const send: Send = async (path, { method, headers, body, signal }) => {
      const stream = session.request({ ...headers, ":method": method, ":path": path }, { signal });
      writeBody(stream, body);
      const { ":status": status, ...others } = await new Promise<IncomingHttpHeaders>((resolve, reject) => {
        stream.on("response", resolve).on("close", () => reject(new Error("The stream has closed")));
      });
      return toResponse(Number(status), others, stream);
    };
    return [host, send];
  },
  async "a node handler"(t, server, options) {
    const app = createHttpServer(httpHandler(server, options).node).listen(0, "127.0.0.1");
    t.after(() => app.close().closeAllConnections());
    await once(app, "listening");
    return overHttp1(t, (app.address() as AddressInfo).port);
  },
  async "a fetch handler"(t, server, options) {
    // An application's sockets would keep the process alive.
    const timer = setInterval(() => undefined, 60_000);
    t.after(() => clearInterval(timer));
    const { fetch } = httpHandler(server, options);
    const send: Send = (path, { body, ...init }) => {
      const content = body === undefined || isWhole(body) ? body && Buffer.from(body) : toWebStream(body);
      return fetch(new Request(`http://shop.test${path}`, { ...init, body: content, duplex: "half" } as RequestInit));
    };
    return ["shop.test", send];
  },
};

/** Declares the same tests for each adapter. */
export function describeAdapters(
  tests: (start: (t: TestContext, setup?: Setup) => Promise<Site>, name: string) => void,
): void {
  for (const [name, adapter] of Object.entries(adapters)) {
    const start = async (t: TestContext, setup: Setup = {}): Promise<Site> => {
      const server = createShop(t, setup);
      const [host, send] = await adapter(t, server, setup.http ?? {});
      return {
        server,
        host,
        send: (path, init) => send(path.startsWith("/") ? path : `/shop.Shop/${path}`, complete(init)),
      };
    };
    describe(name, () => tests(start, name));
  }
}

/** A server with {@link Shop} and {@link Greeter}, which may be mounted, and is closed after the test. */
export function createShop(t: Pick<TestContext, "after">, { server: options, handlers }: Setup = {}): Server {
  // The method `untyped` has no schemas.
  const strict: ServerOptions["strict"] = { except: options?.identify ? ["schemas"] : ["schemas", "authentication"] };
  const server = createServer({ strict, replyStore: memoryReplyStore(), overloadProtection: false, ...options });
  t.after(() => server.close({ graceMs: 0 }));
  return server.handle(Shop, { ...shopHandlers, ...handlers }).handle(Greeter, { sayHello: echo, ping: echo });
}

function complete({ method = "POST", body = method === "POST" ? json("a") : undefined, ...init }: Init = {}) {
  const length = body !== undefined && isWhole(body) ? String(Buffer.byteLength(body)) : undefined;
  const all = { "content-type": body && "application/json", "content-length": length, ...init.headers };
  const headers = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
  return { ...init, method, body, headers: headers as Record<string, string> };
}

function overHttp1(t: TestContext, port: number): [string, Send] {
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const send: Send = async (path, { body, ...init }) => {
    const outgoing = request({ ...init, host: "127.0.0.1", port, path, agent });
    writeBody(outgoing, body);
    const [incoming] = (await once(outgoing, "response")) as [IncomingMessage];
    return toResponse(incoming.statusCode as number, incoming.headers, incoming);
  };
  return [`127.0.0.1:${port}`, send];
}

function isWhole(body: Init["body"]): body is string | Uint8Array {
  return typeof body === "string" || body instanceof Uint8Array;
}

function writeBody(to: Writable, body: Init["body"]): void {
  to.on("error", () => undefined);
  if (body === undefined || isWhole(body)) to.end(body);
  else Readable.from(body, { objectMode: false }).pipe(to);
}

/** Unlike `Readable.toWeb`, reads nothing ahead. */
function toWebStream(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = (async function* () {
    yield* chunks;
  })();
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await iterator.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
  });
}

function toResponse(status: number, fields: IncomingHttpHeaders, body: Readable): Response {
  const headers = Object.entries(fields).map(([name, value]): [string, string] => [name, String(value)]);
  if (status === 204) body.resume();
  return new Response(status === 204 ? null : toWebStream(body), { status, headers });
}

/** The JSON of a message with this text. */
export const json = (text: string): string => JSON.stringify({ text });

/** A message with this text in an envelope. */
export const enveloped = (text: string): Uint8Array => toEnvelope(0, Buffer.from(json(text)));

/** A streaming request of Connect. */
export function streamOf(body: NonNullable<Init["body"]>, headers: Init["headers"] = {}): Init {
  return { body, headers: { "content-type": "application/connect+json", ...headers } };
}

/** Reads the envelopes of a response as they arrive. */
export async function* envelopesOf(response: Response): AsyncGenerator<[flags: number, message: Buffer]> {
  let pending = Buffer.alloc(0);
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= 5 && pending.length >= 5 + pending.readUInt32BE(1)) {
      const end = 5 + pending.readUInt32BE(1);
      yield [pending[0] as number, pending.subarray(5, end)];
      pending = pending.subarray(end);
    }
  }
}

/** The messages of a Connect stream, including its end, as parsed JSON. */
export async function messagesOf(response: Response | Promise<Response>): Promise<unknown[]> {
  return (await collect(envelopesOf(await response))).map(([, message]) => JSON.parse(String(message)) as unknown);
}

/** The status and body of a response, in one line. */
export async function summary(sent: Response | Promise<Response>): Promise<string> {
  const response = await sent;
  return `${response.status} ${await response.text()}`;
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Waits until a counter has stopped growing. On a slow machine it may return a lower value, never a higher one. */
export async function finalValue(count: () => number): Promise<number> {
  for (let last = -1; ; await sleep(30)) {
    if (last === count() && last > 0) return last;
    last = count();
  }
}

/** A promise, and the function that resolves it. */
export function signal<T = void>(): [Promise<T>, (value: T) => void] {
  let resolve!: (value: T) => void;
  return [new Promise((done) => (resolve = done)), resolve];
}
