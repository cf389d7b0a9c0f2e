/** The servers and clients that are compared. Each imports its libraries only when it is used. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { ServerWritableStream } from "@grpc/grpc-js";
import { channel, createClient, createServer, f64, serverStream, service, string, struct, u32 } from "pipit";
import { WebSocket, WebSocketServer } from "ws";
import { type Listener, type Post, protoText } from "./events.ts";

/** A certificate that is its own authority, and its key. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
}

/** A framework with a protocol. */
export interface System {
  readonly title: string;
  /** Starts a server that keeps one listener in `room` for each subscriber. Resolves with its port. */
  serve(room: Set<Listener>, credentials: Credentials): Promise<number>;
  /** Returns a function that opens a connection, and subscribes. A failed subscription ends the process. */
  connect(port: number, credentials: Credentials): Promise<(listener: Listener) => void>;
}

const host = "127.0.0.1";
const request = { name: "lobby" };

/** The handler of docs/subscriptions.md. tRPC gets it too: the `events.on` of its manual would take more memory. */
async function* postsOf(room: Set<Listener>, signal: AbortSignal | undefined): AsyncGenerator<Post> {
  const posts = channel<Post>({ newest: 16, signal });
  const send: Listener = (post) => void posts.send(post);
  room.add(send);
  try {
    yield* posts;
  } finally {
    room.delete(send);
  }
}

function pipit(title: string, protocol: "websocket" | "http" | "grpc", { tls = false, compress = false } = {}): System {
  const post = struct({ id: u32, author: string, text: string, sentAtMs: f64 });
  const Chat = service("bench.Chat", {
    watch: serverStream(struct({ name: string }), post, { subscription: true, compress }),
  });
  const grpc = async () =>
    (await import("pipit/grpc")).grpc({ proto: (await import("pipit/protobuf")).parseProto(protoText) });

  async function clientOptions(port: number, ca: string) {
    if (protocol === "grpc") return { target: `${host}:${port}`, transport: await grpc() };
    if (protocol === "http") return { target: `${host}:${port}`, transport: (await import("pipit/http")).http() };
    const { webSocket } = await import("pipit/http/client");
    const context = { ca, secureContext: (await import("node:tls")).createSecureContext({ ca }) };
    class TrustingWebSocket extends WebSocket {
      constructor(url: string, subprotocol: string) {
        super(url, subprotocol, context);
      }
    }
    const target = `${tls ? "wss" : "ws"}://${host}:${port}`;
    return { target, transport: webSocket({ WebSocket: TrustingWebSocket }) };
  }

  return {
    title,
    async serve(room, credentials) {
      const server = createServer({ maxConnections: 100_000, maxSubscriptions: 100_000 });
      server.handle(Chat, { watch: (_, { signal }) => postsOf(room, signal) });
      const options = { webSocket: true, flushHeaders: true, tls: tls ? credentials : undefined };
      const transport = protocol === "grpc" ? await grpc() : (await import("pipit/http")).http(options);
      return (await server.listen({ host, transport })).port;
    },
    async connect(port, { cert }) {
      const options = await clientOptions(port, cert);
      const read = async (listener: Listener): Promise<void> => {
        for await (const post of createClient(options).service(Chat).watch(request)) listener(post);
        throw new Error("A subscription has ended");
      };
      return (listener) => void read(listener);
    },
  };
}

async function listenForWebSockets(): Promise<{ wss: WebSocketServer; port: number }> {
  const wss = new WebSocketServer({ host, port: 0 });
  await once(wss, "listening");
  return { wss, port: (wss.address() as AddressInfo).port };
}

async function trpcRouter(room: Set<Listener>) {
  const t = (await import("@trpc/server")).initTRPC.create({ isDev: false });
  const { z } = await import("zod");
  const input = z.object({ name: z.string() });
  return t.router({ watch: t.procedure.input(input).subscription(({ signal }) => postsOf(room, signal)) });
}

/** Without a transformer, and without validating the events. With keepalive, which Pipit has too. */
const trpc: System = {
  title: "tRPC, WebSocket",
  async serve(room) {
    const { applyWSSHandler } = await import("@trpc/server/adapters/ws");
    const { wss, port } = await listenForWebSockets();
    applyWSSHandler({ wss, router: await trpcRouter(room), keepAlive: { enabled: true, pongWaitMs: 60_000 } });
    return port;
  },
  async connect(port) {
    const { createTRPCClient, createWSClient, wsLink } = await import("@trpc/client");
    return (onData) => {
      const client = createWSClient({ url: `ws://${host}:${port}`, WebSocket: WebSocket as never });
      const api = createTRPCClient<Awaited<ReturnType<typeof trpcRouter>>>({ links: [wsLink({ client })] });
      api.watch.subscribe(request, { onData, onError: assert.ifError });
    };
  },
};

/** With protobufjs's compiled encoders, and without channelz. It has the same client as Pipit's gRPC server. */
const grpcJs = (title: string, { sharesBytes = false } = {}): System => ({
  ...pipit(title, "grpc"),
  async serve(room) {
    const grpc = await import("@grpc/grpc-js");
    const { root } = (await import("protobufjs")).default.parse(protoText);
    const [Room, Post] = [root.lookupType("Room"), root.lookupType("Post")];
    const watch = (stream: ServerWritableStream<unknown, Post>): void => {
      const send: Listener = (post) => void stream.write(post);
      room.add(send);
      stream.on("cancelled", () => room.delete(send));
    };
    const server = new grpc.Server({ "grpc.enable_channelz": 0 });
    const encode = (post: Post): Buffer => Post.encode(post).finish() as Buffer;
    server.register(
      "/bench.Chat/Watch",
      watch,
      sharesBytes ? oncePerEvent(encode) : encode,
      (bytes) => Room.decode(bytes),
      "serverStream",
    );
    return new Promise((resolve, reject) => {
      const credentials = grpc.ServerCredentials.createInsecure();
      server.bindAsync(`${host}:0`, credentials, (error, port) => (error ? reject(error) : resolve(port)));
    });
  },
});

function oncePerEvent(encode: (post: Post) => Buffer): (post: Post) => Buffer {
  let last: { post: Post; bytes: Buffer } | undefined;
  return (post) => {
    if (last?.post !== post) last = { post, bytes: encode(post) };
    return last.bytes;
  };
}

/** The lower bound: no calls and no flow control, and each event is encoded once for all subscribers. */
const ws: System = {
  title: "bare ws",
  async serve(room) {
    const { wss, port } = await listenForWebSockets();
    const encode = oncePerEvent((post) => Buffer.from(JSON.stringify(post)));
    wss.on("connection", (socket) => {
      const send: Listener = (post) => socket.send(encode(post), { binary: false });
      room.add(send);
      socket.on("close", () => room.delete(send));
    });
    return port;
  },
  connect: async (port) => (listener) => {
    const socket = new WebSocket(`ws://${host}:${port}`);
    socket.on("message", (bytes: Buffer) => listener(JSON.parse(bytes.toString()) as Post));
  },
};

/** The systems, by their names on the command line. */
export const systems: Readonly<Record<string, System>> = {
  websocket: pipit("Pipit, WebSocket", "websocket"),
  tls: pipit("Pipit, WebSocket with TLS", "websocket", { tls: true }),
  trpc,
  ws,
  http: pipit("Pipit, HTTP stream", "http"),
  grpc: pipit("Pipit, gRPC", "grpc"),
  compressed: pipit("Pipit, gRPC with gzip", "grpc", { compress: true }),
  "grpc-js": grpcJs("grpc-js"),
  "grpc-js-shared": grpcJs("grpc-js, encoding each event once", { sharesBytes: true }),
};
