import { dubbo } from "@pipit/dubbo";
import { grpc } from "@pipit/grpc";
import { parseProto } from "@pipit/protobuf";
import { parseThrift, thrift } from "@pipit/thrift";
import {
  array,
  bidi,
  checked,
  clientStream,
  createServer,
  i32,
  map,
  memoryReplyStore,
  oneway,
  type Server,
  type ServerOptions,
  serverStream,
  service,
  string,
  struct,
  tcp,
  unary,
} from "pipit";
import { z } from "zod";

/** Small, so that oversized messages are cheap to make. */
export const maxMessageBytes = 32 * 1024;

const Item = struct({ name: string, counts: array(i32), labels: map(string, string) });
/** Its validator throws for nearly every name that the fuzzer has changed. */
const Validated = checked(
  Item,
  z.any().refine(({ name }) => new URL(name).host !== ""),
);

const single = {
  get: unary(Item, Item),
  validate: unary(Validated, Item),
  upload: unary(Item, Item, { compress: true }),
};
const pay = unary(Item, Item, { idempotency: "once" });
const streams = {
  list: serverStream(Item, Item),
  sum: clientStream(Item, Item),
  chat: bidi(Item, Item, { compress: true }),
};

/** For the native protocol and gRPC. */
export const Shop = service("fuzz.Shop", { ...single, ...streams, pay, note: oneway(Item) });
/** For Thrift, which has no streams and no `once` calls. */
export const Stock = service("Stock", { ...single, note: oneway(Item) });
/** For Dubbo: it has no `.proto`, so Triple sends Java's values. */
export const Java = service("org.acme.Shop", { ...single, ...streams, pay, note: oneway(Item) });

export const item = { name: "https://example.com/", counts: [1, -2, 300_000], labels: new Map([["size", "XL"]]) };

export const proto = parseProto(`
  syntax = "proto3";
  package fuzz;
  message Item { string name = 1; repeated int32 counts = 2; map<string, string> labels = 3; }
  message Empty {}
  service Shop {
    rpc get (Item) returns (Item);
    rpc pay (Item) returns (Item);
    rpc validate (Item) returns (Item);
    rpc upload (Item) returns (Item);
    rpc list (Item) returns (stream Item);
    rpc sum (stream Item) returns (Item);
    rpc chat (stream Item) returns (stream Item);
    rpc note (Item) returns (Empty);
  }`);

const parameters = "1: string name, 2: list<i32> counts, 3: map<string, string> labels";
export const idl = parseThrift(`
  struct Item { ${parameters} }
  service Stock {
    ${Object.keys(single)
      .map((name) => `Item ${name}(${parameters})`)
      .join("\n")}
    oneway void note(${parameters})
  }`);

const same = <T>(request: T): T => request;
const singleHandlers = { get: same, validate: same, upload: same, note: () => undefined };
const handlers = {
  ...singleHandlers,
  pay: same,
  list: (request: typeof item) => [request, request],
  chat: same,
  async sum(requests: AsyncIterable<typeof item>) {
    let last = item;
    for await (const request of requests) last = request;
    return last;
  },
};

/** A server with every protocol and every built-in service on one port. */
export async function serveEverything(options: ServerOptions): Promise<{ server: Server; port: number }> {
  const server = createServer({
    replyStore: memoryReplyStore(),
    reflection: true,
    limits: { maxMessageBytes },
    onError: () => undefined,
    ...options,
  })
    .handle(Shop, handlers)
    .handle(Java, handlers)
    .handle(Stock, singleHandlers);
  const transport = [tcp(), grpc({ proto, reflection: true }), thrift({ idl }), dubbo(), dubbo({ protocol: "dubbo" })];
  const { port } = await server.listen({ transport });
  return { server, port };
}
