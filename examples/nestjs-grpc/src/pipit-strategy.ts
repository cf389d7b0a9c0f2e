// NestJS's gRPC transport, with Pipit's server in place of grpc-js's. Copy this file into your application.
//
// NestJS still loads the .proto files, and encodes and decodes the messages, so your `loader` options keep their effect.
// Pipit treats every message as one without fields, whose bytes it keeps in `$unknown`.
import { EventEmitter } from "node:events";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { Metadata, type MethodDefinition, type ServiceDefinition, status, type StatusObject } from "@grpc/grpc-js";
import { type GrpcOptions as NestGrpcOptions, ServerGrpc } from "@nestjs/microservices";
import { channel, type Code, type Context, createServer, RpcError, type Server, type ServerOptions } from "pipit";
import { grpc, type GrpcOptions, loadProto } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";

/** The options of Pipit's `createServer`, and those of `grpc()` that apply here. */
export type PipitOptions = ServerOptions & Pick<GrpcOptions, "tls" | "maxConnectionAgeMs">;

type Method = MethodDefinition<unknown, unknown>;
type Message = { readonly $unknown?: Uint8Array };
type Failure = Partial<StatusObject & Error>;
type Callback = (error: Failure | null, reply?: unknown, trailers?: Metadata) => void;
type Handler = (call: EventEmitter, callback?: Callback) => void;

/** Options that only grpc-js can apply, and their replacements. Ignoring them could turn off TLS or an interceptor. */
const replacements = { credentials: "tls", keepalive: "limits", channelOptions: "limits" } as const;

/** Pipit refuses to send these headers. Controllers set them when they pass on the metadata of another call. */
const reservedName =
  /^(grpc-(?!status-details-bin)|pipit-|(user-agent|accept-encoding|content-(type|length)|host|te)$)/;

/** The event for a request that cannot be read. With "error", a controller that has no error callback would crash. */
const readFailed = Symbol("readFailed");

/** Use it as `NestFactory.createMicroservice(AppModule, { strategy: new PipitStrategy(grpcOptions) })`. */
export class PipitStrategy extends ServerGrpc {
  /** Pipit's server, for `stats()`, interceptors and further services. */
  readonly server: Server;
  readonly #isGraceful: boolean;
  readonly #transport: ReturnType<typeof grpc>;

  constructor(options: NestGrpcOptions["options"], { tls, maxConnectionAgeMs, ...serverOptions }: PipitOptions = {}) {
    super(options);
    for (const [name, replacement] of Object.entries(replacements)) {
      if (!options[name as keyof typeof replacements]) continue;
      throw new TypeError(
        `PipitStrategy cannot apply "${name}". Remove it, and pass { ${replacement} } as the second argument`,
      );
    }
    const limits = {
      maxReceiveMessageBytes: limitOf(options.maxReceiveMessageLength),
      maxSendMessageBytes: limitOf(options.maxSendMessageLength ?? serverOptions.limits?.maxMessageBytes ?? -1),
      maxMetadataBytes: options.maxMetadataSize,
      ...serverOptions.limits,
    };
    this.server = createServer({ ...serverOptions, limits });
    this.#isGraceful = options.gracefulShutdown ?? false;
    this.#transport = grpc({ tls, maxConnectionAgeMs });
  }

  /** Despite its name, NestJS expects a grpc-js `Server` from this method. */
  override async createClient() {
    return { addService: addService.bind(undefined, this.server) };
  }

  override async start(callback?: () => void): Promise<void> {
    await this.bindEvents();
    await this.server.listen({ ...addressOf(this.url), transport: this.#transport });
    callback?.();
  }

  override close(): Promise<void> {
    return this.server.close(this.#isGraceful ? {} : { graceMs: 0 });
  }
}

/** In grpc-js, -1 means no limit. */
function limitOf(bytes: number | undefined): number | undefined {
  return bytes === -1 ? Infinity : bytes;
}

function addressOf(url: string) {
  if (url.startsWith("unix:")) return { path: url.replace(/^unix:(\/\/)?/, "") };
  const [, host, port] = /^\[?([^/]+?)\]?:(\d+)$/.exec(url) ?? [];
  if (!port) throw new TypeError(`PipitStrategy needs a url like "host:port" or "unix:path", not "${url}"`);
  return { host, port };
}

function addService(server: Server, definition: ServiceDefinition, implementation: Record<string, Handler>): void {
  const served = Object.entries(definition).flatMap(([name, method]) => {
    const handler = implementation[name] ?? implementation[method.originalName ?? name];
    return handler ? [{ method, handler: handler.bind(implementation) }] : [];
  });
  if (served.length === 0) return;
  const contract = contractOf(served.map(({ method }) => method));
  const handlers = Object.keys(contract.methods).map((name, i) => {
    const { method, handler } = served[i];
    const serve = method.responseStream ? serveStream : serveReply;
    return [name, (input: unknown, context: Context) => serve(method, handler, input, context)];
  });
  server.handle(contract, Object.fromEntries(handlers));
}

/** A contract with the same methods, in the same order, whose messages have no fields. */
function contractOf(methods: Method[]) {
  const fullName = methods[0].path.split("/")[1];
  const scope = fullName.split(".");
  const name = scope.pop();
  const type = (isStream: boolean) => `(${isStream ? "stream " : ""}${name}Bytes)`;
  const rpcs = methods.map(
    ({ path, requestStream, responseStream }) =>
      `rpc ${path.split("/")[2]} ${type(requestStream)} returns ${type(responseStream)};`,
  );
  const proto = parseProto(`
    syntax = "proto3";
    ${scope.length > 0 ? `package ${scope.join(".")};` : ""}
    message ${name}Bytes {}
    service ${name} { ${rpcs.join("\n")} }`);
  return loadProto(proto)[fullName];
}

/** Serves a unary or client-streaming call. */
async function serveReply(method: Method, handler: Handler, input: unknown, context: Context): Promise<Message> {
  const stream = method.requestStream ? new Duplex({ objectMode: true, read: readerOf(method, input) }) : undefined;
  const call = callOf(stream ?? new EventEmitter(), method, input, context);
  try {
    const [error, reply, trailers] = await new Promise<Parameters<Callback>>((resolve, reject) => {
      context.signal.addEventListener("abort", () => reject(context.signal.reason));
      call.on(readFailed, reject);
      call.on("error", (failure) => resolve([failure]));
      handler(call, (...result) => resolve(result));
    });
    copy(trailers ?? error?.metadata, context.trailers);
    if (error) throw toRpcError(error);
    return encode(method, reply);
  } finally {
    release(call);
  }
}

/** Serves a server-streaming or bidirectional call. */
async function* serveStream(method: Method, handler: Handler, input: unknown, context: Context) {
  const replies = channel<Message>();
  const stream: Duplex = new Duplex({
    objectMode: true,
    read: method.requestStream ? readerOf(method, input) : () => {},
    async write(reply, _, next) {
      call.headersSent = true;
      try {
        await replies.send(encode(method, reply)); // applies backpressure
      } catch (failure) {
        return replies.fail(failure);
      }
      next();
    },
  });
  const call = callOf(stream, method, input, context);
  let error: Failure | undefined;
  let trailers: Metadata | undefined;
  call.end = (metadata?: unknown) => {
    if (metadata) trailers = metadata as Metadata;
    return Reflect.apply(Duplex.prototype.end, call, []);
  };
  call.on(readFailed, (failure) => replies.fail(failure));
  call.on("finish", () => replies.close());
  call.on("error", (failure) => {
    error ??= failure;
    // The error follows the replies that are already written. A destroyed stream never finishes.
    if (call.destroyed) replies.close();
    else call.end();
  });
  context.signal.addEventListener("abort", () => replies.fail(context.signal.reason));
  try {
    handler(call);
    yield* replies;
    copy(error?.metadata ?? trailers, context.trailers);
    if (error) throw toRpcError(error);
  } finally {
    release(call);
  }
}

/** The `read` function of a stream of requests. */
function readerOf(method: Method, input: unknown) {
  const requests = (input as AsyncIterable<Message>)[Symbol.asyncIterator]();
  // NestJS loses the messages of a stream that ends before the controller has been called.
  const started = setImmediate();
  return async function read(this: Duplex) {
    try {
      await started;
      const { done, value } = await requests.next();
      this.push(done ? null : decode(method, value));
    } catch (error) {
      this.emit(readFailed, error);
    }
  };
}

/** Adds the members of a grpc-js call to an emitter or stream. */
function callOf<T extends EventEmitter>(base: T, method: Method, input: unknown, context: Context) {
  const deadline = Date.now() + context.remainingMs();
  return Object.assign(base, {
    request: method.requestStream ? undefined : decode(method, input as Message),
    metadata: metadataOf(context),
    cancelled: false,
    headersSent: false,
    getPath: () => method.path,
    getPeer: () => context.peer.address,
    getHost: () => context.authority,
    getDeadline: () => deadline,
    sendMetadata(headers: Metadata) {
      // Like grpc-js, ignore headers that come too late. Pipit would throw.
      if (this.headersSent || this.cancelled) return;
      this.headersSent = true;
      copy(headers, context.replyMetadata);
      context.sendMetadata();
    },
  });
}

/** Like grpc-js, emits "cancelled" however the call has ended. NestJS then unsubscribes from the controller. */
function release(call: EventEmitter & { cancelled: boolean }): void {
  call.cancelled = true;
  call.emit("cancelled", "cancelled");
  if (call instanceof Duplex) call.destroy();
}

function metadataOf(context: Context): Metadata {
  const metadata = new Metadata();
  for (const [name] of context.metadata) {
    for (const value of context.metadata.getAll(name)) {
      metadata.add(name, typeof value === "string" ? value : bufferOf(value));
    }
  }
  // grpc-js accepts only printable ASCII. Pipit has already dropped other entries.
  if (context.userAgent && /^[ -~]+$/.test(context.userAgent)) metadata.set("user-agent", context.userAgent);
  return metadata;
}

function copy(from: Metadata | undefined, to: Context["trailers"]): void {
  for (const [name, values] of Object.entries(from?.toJSON() ?? {})) {
    if (!reservedName.test(name)) for (const value of values) to.append(name, value);
  }
}

/** Follows grpc-js, which sends `details` only with a numeric code. */
function toRpcError({ code, details, message = "Unknown Error" }: Failure): RpcError {
  if (typeof code !== "number") return new RpcError("unknown", message);
  const name = (code !== status.OK && status[code]) || "unknown";
  return new RpcError(name.toLowerCase() as Code, typeof details === "string" ? details : message);
}

function decode(method: Method, { $unknown = new Uint8Array() }: Message): unknown {
  try {
    return method.requestDeserialize(bufferOf($unknown));
  } catch (error) {
    throw new RpcError("internal", "Error deserializing request", { cause: error });
  }
}

function encode(method: Method, reply: unknown): Message {
  try {
    return { $unknown: method.responseSerialize(reply) };
  } catch (error) {
    throw new RpcError("internal", "Error serializing response", { cause: error });
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
