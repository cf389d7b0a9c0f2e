import { randomBytes } from "node:crypto";
import { Readable, type Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { callbackify, promisify } from "node:util";
import grpcJs from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import {
  bytes,
  clientStream,
  createClient,
  createServer,
  i32,
  serverStream,
  service,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { grpc } from "pipit/grpc";
import { versionOf } from "../support/version.ts";

interface Message {
  readonly data: Uint8Array;
  readonly size: number;
  readonly count: number;
}

export interface FarClient {
  ask(request: Message): Promise<Message>;
  download(request: Message): AsyncIterable<Message>;
  upload(items: Message[]): Promise<Message>;
}

export interface System {
  readonly name: string;
  /** Starts a server, and returns its port. */
  serve(): Promise<number>;
  connect(port: number): FarClient;
}

const proto = fileURLToPath(new URL("distance.proto", import.meta.url));
const filler = randomBytes(4_000_000);

export function message(length: number, size = 0, count = 0): Message {
  return { data: filler.subarray(0, length), size, count };
}

export function messages({ count, size }: Omit<Message, "data">): Message[] {
  return Array.from({ length: count }, () => message(size));
}

export async function totalBytes(items: AsyncIterable<Message>): Promise<number> {
  let total = 0;
  for await (const { data } of items) total += data.length;
  return total;
}

function pipit(name: string, transport: () => Transport): System {
  const type = struct({ data: bytes, size: i32, count: i32 });
  const Far = service("distance.Far", {
    ask: unary(type, type),
    download: serverStream(type, type),
    upload: clientStream(type, type),
  });
  return {
    name,
    async serve() {
      const server = createServer().handle(Far, {
        ask: ({ size }) => message(size),
        download: messages,
        upload: async (items) => message(0, await totalBytes(items)),
      });
      return (await server.listen({ host: "127.0.0.1", transport: transport() })).port;
    },
    connect: (port) =>
      createClient({ target: `127.0.0.1:${port}`, transport: transport(), defaults: { timeoutMs: 120_000 } }).service(
        Far,
      ),
  };
}

function grpcJsWith(name: string, options: grpcJs.ChannelOptions): System {
  const definition = loadSync(proto, { defaults: true })["distance.Far"] as grpcJs.ServiceDefinition;
  const Client = grpcJs.makeGenericClientConstructor(definition, "Far");
  type Done = grpcJs.sendUnaryData<Message>;
  return {
    name,
    serve() {
      const server = new grpcJs.Server(options);
      server.addService(definition, {
        ask: ({ request }: { request: Message }, done: Done) => done(null, message(request.size)),
        download: (call: Writable & { request: Message }) => void Readable.from(messages(call.request)).pipe(call),
        upload: callbackify(async (call: Readable) =>
          message(0, await totalBytes(call.iterator({ destroyOnReturn: false }))),
        ) as unknown as grpcJs.UntypedHandleCall,
      });
      return promisify(server.bindAsync.bind(server))("127.0.0.1:0", grpcJs.ServerCredentials.createInsecure());
    },
    connect(port) {
      const client = new Client(`ipv4:127.0.0.1:${port}`, grpcJs.credentials.createInsecure(), {
        ...options,
        "grpc.enable_http_proxy": 0,
      });
      type Callback = (error: Error | null, reply: Message) => void;
      return {
        ask: promisify((request: Message, done: Callback) => void client["ask"]?.(request, done)),
        download: (request) => client["download"]?.(request),
        upload: promisify(
          (items: Message[], done: Callback) => void Readable.from(items).pipe(client["upload"]?.(done)),
        ),
      };
    },
  };
}

export const systems: readonly System[] = [
  pipit("Pipit, native", tcp),
  pipit("Pipit, gRPC", () => grpc({ proto })),
  grpcJsWith(`grpc-js ${versionOf("@grpc/grpc-js")}`, {}),
  // grpc-js 1.14 reads this option only in clients, so it does not speed up requests.
  grpcJsWith("grpc-js, 16 MiB window", { "grpc-node.flow_control_window": 16 * 1024 * 1024 }),
];
