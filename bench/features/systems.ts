/** The servers and clients of the table `features`. */
import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import {
  array,
  bool,
  bytes,
  createClient,
  createServer,
  f64,
  forward,
  i32,
  memoryReplyStore,
  service,
  string,
  struct,
  tcp,
  type Transport,
  u32,
  unary,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import type { ZodObject } from "zod";
import { variedAscii, variedText } from "../support/varied-text.ts";

/** Both ends of a workload. */
export interface System {
  /** Starts the server, and resolves with its port. */
  serve(): Promise<number>;
  connect(port: number): Caller;
}

/** The client of a workload. Messages differ by the `index` of their call. */
export interface Caller {
  readonly call: (index: number) => PromiseLike<unknown>;
  readonly expected: (index: number) => unknown;
}

/** The keys of {@link systems}. */
export type SystemName = keyof typeof systems;

type Direction = "upload" | "download";

const host = "127.0.0.1";

const Place = struct({ city: string, zip: i32 });
const Page = struct({
  tickets: array(
    struct({ id: i32, title: string, owner: string, price: f64, open: bool, tags: array(string), place: Place }),
  ),
});

/** Each function takes the number of records or bytes in a message. */
export const systems = {
  struct: (size: number): System => native(size, Page),
  once: (size: number): System => native(size, Page, "once"),
  "plain-request": (size: number): Promise<System> => zodRequest(size, "plain"),
  "refined-request": (size: number): Promise<System> => zodRequest(size, "refined"),
  "json-request": (size: number): Promise<System> => zodRequest(size, "json"),
  "forwarded-request": (size: number): Promise<System> => zodRequest(size, "forwarded"),
  numbers: (size: number): System => untyped(Array.from({ length: size }, (_, i) => i * 7919)),
  bigints: (size: number): System => untyped(Array.from({ length: size }, (_, i) => BigInt(i * 7919))),
  zod: async (size: number): Promise<System> => native(size, await zodPage(false)),
  "compiled-zod": async (size: number): Promise<System> => native(size, await zodPage(true)),
  dates: (size: number): Promise<System> => datedRows(size, "Date"),
  "plain-dates": (size: number): Promise<System> => datedRows(size, "PlainDate"),
  upload: (size: number): System => pipitBytes(noise(size), "upload"),
  download: (size: number): System => pipitBytes(noise(size), "download"),
  "native-bytes": (size: number): System => longMessage(noise(size), tcp()),
  "grpc-bytes": async (size: number): Promise<System> => {
    const [{ grpc }, { parseProto }] = await Promise.all([import("pipit/grpc"), import("pipit/protobuf")]);
    const text = 'syntax = "proto3"; message Blob { bytes data = 1; } service Store { rpc echo(Blob) returns (Blob); }';
    return longMessage(noise(size), grpc({ proto: parseProto(text) }));
  },
  "dubbo-bytes": async (size: number): Promise<System> =>
    longMessage(noise(size), (await import("pipit/dubbo")).dubbo({ protocol: "dubbo" })),
  "thrift-bytes": async (size: number): Promise<System> => {
    const { parseThrift, thrift } = await import("pipit/thrift");
    const idl = parseThrift("struct Blob { 1: binary data } service Store { Blob echo(1: binary data) }");
    return longMessage(noise(size), thrift({ idl }));
  },
  "bare-upload": (size: number): System => bareBytes(noise(size), "upload"),
  "bare-download": (size: number): System => bareBytes(noise(size), "download"),
};

async function zodPage(isCompiled: boolean): Promise<typeof Page> {
  const z = await import("zod");
  const ticket = z.object({
    id: z.int32(),
    title: z.string(),
    owner: z.string(),
    price: z.number(),
    open: z.boolean(),
    tags: z.array(z.string()),
    place: z.object({ city: z.string(), zip: z.int32() }),
  });
  const page = z.object({ tickets: z.array(ticket) });
  // Both schemas have the same type of value.
  return (isCompiled ? z.compile(page, { strict: true }) : page) as never;
}

/** Echoes a page of `size` records over the native protocol. */
function native(size: number, schema: typeof Page, idempotency?: "once"): System {
  const Desk = service("bench.Desk", { echo: unary(schema, schema, idempotency && { idempotency }) });
  return {
    async serve() {
      // The default limits would reject calls at this rate.
      const options = idempotency && { replyStore: memoryReplyStore({ maxEntries: 10_000_000, maxBytes: 2 ** 31 }) };
      const server = createServer(options).handle(Desk, { echo: (page) => page });
      return (await server.listen({ port: 0, host })).port;
    },
    connect(port) {
      const desk = createClient({ target: `${host}:${port}` }).service(Desk);
      const pages = Array.from({ length: 64 }, (_, page) => ({
        tickets: Array.from({ length: size }, (_, i) => ticketOf(page * size + i)),
      }));
      const pageOf = (index: number) => pages[index % pages.length] as (typeof pages)[number];
      return { call: (index) => desk.echo(pageOf(index)), expected: pageOf };
    },
  };
}

/** Sends a page of `size` records that Zod validates, and gets their number back. A gateway shares the backend's process. */
async function zodRequest(size: number, change: "plain" | "refined" | "json" | "forwarded"): Promise<System> {
  const z = await import("zod");
  const page = (await zodPage(false)) as unknown as ZodObject;
  const Request = {
    plain: page,
    refined: page.refine((request) => "tickets" in request),
    json: page.extend({ settings: z.json().optional() }),
    forwarded: page,
  }[change];
  const Desk = service("bench.Desk", { put: unary(Request, u32) });
  return {
    async serve() {
      const backend = createServer().handle(Desk, { put: () => size });
      const { port } = await backend.listen({ port: 0, host });
      if (change !== "forwarded") return port;
      const gateway = createServer().handle(Desk, forward(createClient({ target: `${host}:${port}` }), Desk));
      return (await gateway.listen({ port: 0, host })).port;
    },
    connect(port) {
      const desk = createClient({ target: `${host}:${port}` }).service(Desk);
      const tickets = Array.from({ length: size }, (_, i) => ticketOf(i));
      return { call: () => desk.put({ tickets }), expected: () => size };
    },
  };
}

/** Echoes a list in a contract of types alone. */
function untyped(items: readonly unknown[]): System {
  const Desk = service("bench.Desk", { echo: unary<readonly unknown[], readonly unknown[]>() });
  return {
    async serve() {
      const server = createServer().handle(Desk, { echo: (list) => list });
      return (await server.listen({ port: 0, host })).port;
    },
    connect(port) {
      const desk = createClient({ target: `${host}:${port}` }).service(Desk);
      return { call: () => desk.echo(items), expected: () => items };
    },
  };
}

/** Replies with `size` records, each of which has a day. */
async function datedRows(size: number, type: "Date" | "PlainDate"): Promise<System> {
  const z = await import("zod");
  const ticket = z.object({
    id: z.int32(),
    title: z.string(),
    owner: z.string(),
    price: z.number(),
    open: z.boolean(),
    tags: z.array(z.string()),
    place: z.object({ city: z.string(), zip: z.int32() }),
    due: type === "Date" ? z.date() : z.instanceof(Temporal.PlainDate),
  });
  const rows = Array.from({ length: size }, (_, i) => {
    const day = Temporal.PlainDate.from("2030-01-01").add({ days: i });
    return { ...ticketOf(i), due: type === "Date" ? new Date(day.toString()) : day };
  });
  const Desk = service("bench.Desk", { list: unary(u32, z.array(ticket)) });
  return {
    async serve() {
      const server = createServer().handle(Desk, { list: () => rows });
      return (await server.listen({ port: 0, host })).port;
    },
    connect(port) {
      const desk = createClient({ target: `${host}:${port}` }).service(Desk);
      return { call: (index) => desk.list(index), expected: () => rows };
    },
  };
}

function ticketOf(i: number) {
  return {
    id: (i * 7919) % 2_000_000,
    title: variedText(i, 12 + ((i * 13) % 40)),
    owner: variedAscii(i, 14 + (i % 11)),
    price: ((i * 137) % 100_000) / 100,
    open: i % 3 !== 0,
    tags: Array.from({ length: i % 4 }, (_, j) => variedAscii(i + j, 3 + ((i + j) % 7))),
    place: { city: variedText(i + 5, 4 + (i % 9)), zip: (i * 613) % 100_000 },
  };
}

/** Random bytes, which are the same in the client and in the server. */
function noise(size: number): Uint8Array<ArrayBuffer> {
  let state = 1;
  return Uint8Array.from({ length: size }, () => (state = Math.imul(state, 1_664_525) + 1_013_904_223) >>> 24);
}

/** Echoes `data` in a `struct`. */
function longMessage(data: Uint8Array, transport: Transport): System {
  const Blob = struct({ data: bytes }, { name: "bench.Blob" });
  const Store = service("Store", { echo: unary(Blob, Blob) });
  return {
    async serve() {
      const server = createServer().handle(Store, { echo: (blob) => blob });
      return (await server.listen({ port: 0, host, transport })).port;
    },
    connect(port) {
      const store = createClient({ target: `${host}:${port}`, transport }).service(Store);
      return { call: () => store.echo({ data }), expected: () => ({ data }) };
    },
  };
}

function pipitBytes(data: Uint8Array, direction: Direction): System {
  const File = struct({ data: bytes });
  const Store = service("bench.Store", { put: unary(File, u32), get: unary(u32, File) });
  return {
    async serve() {
      const server = createServer().handle(Store, { put: (file) => file.data.length, get: () => ({ data }) });
      return (await server.listen({ port: 0, host, transport: http() })).port;
    },
    connect(port) {
      const store = createFetchClient(Store, { url: `http://${host}:${port}` });
      return direction === "upload"
        ? { call: () => store.put({ data }), expected: () => data.length }
        : { call: async (index) => (await store.get(index)).data, expected: () => data };
    },
  };
}

function bareBytes(data: Uint8Array<ArrayBuffer>, direction: Direction): System {
  return {
    async serve() {
      const server = createHttpServer((request, response) => {
        onBody(request, (body) => response.end(direction === "upload" ? String(body.length) : data));
      });
      await once(server.listen(0, host), "listening");
      return (server.address() as AddressInfo).port;
    },
    connect(port) {
      const post = (body: string | typeof data): Promise<Response> =>
        fetch(`http://${host}:${port}`, { method: "POST", body });
      return direction === "upload"
        ? { call: async () => (await post(data)).json(), expected: () => data.length }
        : {
            call: async (index) => new Uint8Array(await (await post(String(index))).arrayBuffer()),
            expected: () => data,
          };
    },
  };
}

function onBody(request: IncomingMessage, listener: (body: Buffer) => void): void {
  const chunks: Buffer[] = [];
  request.on("data", (chunk: Buffer) => chunks.push(chunk)).on("end", () => listener(Buffer.concat(chunks)));
}
