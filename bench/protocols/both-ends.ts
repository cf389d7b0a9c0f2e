// A server and a client for every protocol, built from the checkout in the first argument. Runs the workloads that its parent
// names, and answers each with the CPU time per call.
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Dubbo from "@pipit/dubbo";
import type * as Grpc from "@pipit/grpc";
import type * as Protobuf from "@pipit/protobuf";
import type * as Thrift from "@pipit/thrift";
import type * as Pipit from "pipit";

const sampleMs = 400;
const checkout = createRequire(join(process.argv[2] ?? "", "package.json"));
const load = <T>(name: string): Promise<T> => import(pathToFileURL(checkout.resolve(name)).href) as Promise<T>;
const { createClient, createServer, serverStream, service, string, struct, tcp, unary } =
  await load<typeof Pipit>("pipit");
const { dubbo } = await load<typeof Dubbo>("pipit/dubbo");
const { grpc } = await load<typeof Grpc>("pipit/grpc");
const { parseProto } = await load<typeof Protobuf>("pipit/protobuf");
const { parseThrift, thrift } = await load<typeof Thrift>("pipit/thrift");

const Text = struct({ text: string });
const Echo = service("Echo", { echo: unary(Text, Text) });
const Feed = service("Feed", { read: serverStream(Text, Text) });
const proto = parseProto(
  `syntax = "proto3"; message T { string text = 1; }
  service Echo { rpc Echo (T) returns (T); }
  service Feed { rpc Read (T) returns (stream T); }`,
);
const idl = parseThrift("struct T { 1: string text } service Echo { T echo(1: string text) }");
const transports = {
  native: tcp(),
  gRPC: grpc({ proto }),
  Thrift: thrift({ idl }),
  "dubbo://": dubbo({ protocol: "dubbo" }),
};
const loads = [
  { title: "tiny, 1 in flight", text: "hello", inFlight: 1 },
  { title: "tiny, 64 in flight", text: "hello", inFlight: 64 },
  { title: "100 kB, 4 in flight", text: "hello".repeat(20_000), inFlight: 4 },
];

const server = createServer().handle(Echo, { echo: (request) => request });
const { port } = await server.listen({ transport: Object.values(transports) });
const workloads = new Map<unknown, () => Promise<number>>();
for (const [protocol, transport] of Object.entries(transports)) {
  const { echo } = createClient({ target: `127.0.0.1:${port}`, transport }).service(Echo);
  for (const { title, text, inFlight } of loads) {
    workloads.set(`${protocol}, ${title}`, () => measure(() => echo({ text }), inFlight));
  }
}
const itemsPerStream = 10_000;
const feed = createServer().handle(Feed, {
  // oxlint-disable-next-line typescript/require-await -- most handlers are async generators
  async *read(request) {
    for (let i = 0; i < itemsPerStream; i++) yield request;
  },
});
const feedAt = await feed.listen({ transport: [transports.native, transports.gRPC] });
for (const protocol of ["native", "gRPC"] as const) {
  const { read } = createClient({ target: `127.0.0.1:${feedAt.port}`, transport: transports[protocol] }).service(Feed);
  const readAll = async (): Promise<void> => {
    for await (const _ of read({ text: "hello" }));
  };
  workloads.set(`${protocol}, stream, per tiny message`, async () => (await measure(readAll, 1)) / itemsPerStream);
}
process.on(
  "message",
  (workload) =>
    void workloads
      .get(workload)?.()
      .then((us) => process.send?.(us)),
);
process.on("disconnect", () => process.exit());
process.send?.([...workloads.keys()]);

async function measure(call: () => Promise<unknown>, inFlight: number): Promise<number> {
  const before = process.cpuUsage();
  const sample = { isOver: false };
  let calls = 0;
  setTimeout(() => (sample.isOver = true), sampleMs);
  const loop = async (): Promise<void> => {
    for (; !sample.isOver; calls++) await call();
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / calls;
}
