import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { main as runCommandLine } from "@pipit/cli/internal";
import * as p from "pipit";
import { type Balancer, maglev, peakEwma, rendezvous, ringHash, roundRobin, weightedRoundRobin } from "pipit/balancer";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto, protobuf, protoJson } from "pipit/protobuf";
import { memory } from "pipit/testing";
import { parseThrift, thriftCodec } from "pipit/thrift";

/** Work of a given size, in steps that are measured separately. */
export interface Job {
  readonly usual: number;
  readonly run: (size: number, step: <T>(name: string, work: () => T | Promise<T>) => Promise<T>) => Promise<void>;
}

const Batch = p.struct({ items: p.array(p.struct({ id: p.i32, text: p.string })) });
const Echo = p.service("Echo", { echo: p.unary(Batch, Batch) });
const proto = parseProto(`syntax = "proto3"; message Item { int32 id = 1; string text = 2; }
  message Batch { repeated Item items = 1; } service Echo { rpc Echo (Batch) returns (Batch); }`);
const transports = { native: p.tcp(), grpc: grpc({ proto }), http: http() };
const balancers = { peakEwma, weightedRoundRobin, ringHash, maglev, rendezvous };
const defaults = { timeoutMs: 60_000 };

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const echoServer = () => p.createServer().handle(Echo, { echo: (batch) => batch });

async function repeat(count: number, work: (index: number) => unknown): Promise<void> {
  for (let i = 0; i < count; i++) await work(i);
}

let lastId = 0;

/** Returns names that no earlier round has used, so that no cache of Pipit or V8 knows them. */
const newNames = (count: number): string[] => times(count, () => `n${++lastId}`);

const methods: Job["run"] = async (size, step) => {
  const names = newNames(size);
  const contract = await step("define", () => {
    const unary = (name: string) => p.unary(p.struct({ [name]: p.string }), p.struct({ [name]: p.string }));
    return p.service("Wide", Object.fromEntries(names.map((name) => [name, unary(name)])));
  });
  const handlers = Object.fromEntries(names.map((name) => [name, (request: Record<string, string>) => request]));
  const server = await step("handle", () => p.createServer().handle(contract, handlers));
  const client = p.createClient({ target: `127.0.0.1:${(await server.listen()).port}`, defaults });
  await step("first call of each", async () => {
    const stub = client.service(contract);
    for (const name of names) await stub[name]?.({ [name]: "text" });
  });
  await Promise.all([client.close(), server.close()]);
  const messages = names.map((name) => `message M${name} { string text = 1; }`);
  const rpcs = names.map((name) => `rpc Get${name} (M${name}) returns (M${name});`);
  const file = join(mkdtempSync(join(tmpdir(), "pipit-scaling-")), "wide.proto");
  writeFileSync(file, `syntax = "proto3"; ${messages.join("\n")} service Wide { ${rpcs.join("\n")} }`);
  process.argv.splice(2, Infinity, "generate", file, "--out", `${file}.ts`);
  await step("pipit generate", runCommandLine);
  rmSync(dirname(file), { recursive: true });
  if (process.exitCode !== 0) throw new Error("pipit generate failed");
};

interface Encoding {
  encode(value: object): unknown;
  decode(data: unknown): unknown;
}

type Format = (struct: p.Codec<object>, names: string[]) => Encoding;

const protoOf = (names: string[]) =>
  parseProto(`syntax = "proto3"; message M { ${names.map((name, i) => `string ${name} = ${i + 1};`).join(" ")} }`);
const thriftOf = (names: string[]) =>
  parseThrift(`struct M { ${names.map((name, i) => `${i + 1}: string ${name}`).join(" ")} }`);
const formats: Record<string, Format> = {
  native: (struct) => struct,
  protobuf: (struct, names) => protobuf(struct, protoOf(names), "M"),
  thrift: (struct, names) => thriftCodec(struct, thriftOf(names), "M"),
  json: (struct, names) => protoJson(struct, protoOf(names), "M"),
};

function fields(format: Format): Job["run"] {
  return async (size, step) => {
    const names = newNames(size);
    const value = Object.fromEntries(names.map((name) => [name, "text"]));
    await step("define, 500 round trips", async () => {
      const codec = format(p.struct(Object.fromEntries(names.map((name) => [name, p.string]))), names);
      await repeat(500, () => codec.decode(codec.encode(value)));
      return codec;
    });
  };
}

function kilobytes(transport: p.Transport): Job["run"] {
  return async (size, step) => {
    const batch = { items: times(size * 10, (id) => ({ id, text: "x".repeat(96) })) };
    const server = echoServer();
    const { port } = await server.listen({ transport });
    const client = p.createClient({ target: `127.0.0.1:${port}`, transport, defaults });
    await client.service(Echo).echo({ items: [] });
    await step("3 echoes", () => repeat(3, () => client.service(Echo).echo(batch)));
    await Promise.all([client.close(), server.close()]);
  };
}

function connections(transport: p.Transport): Job["run"] {
  return async (size, step) => {
    const server = echoServer();
    const target = `127.0.0.1:${(await server.listen({ transport })).port}`;
    const clients: p.PipitClient[] = [];
    const call = (i: number) =>
      (clients[i] ??= p.createClient({ target, transport })).service(Echo).echo({ items: [] });
    await step("open, one call each", () => repeat(size, call));
    await step("another call each", () => repeat(size, call));
    await step("close", () => repeat(size, (i) => clients[i]?.close()).then(() => server.close()));
  };
}

const instances: Job["run"] = async (size, step) => {
  const [link, server, registry] = [memory(), echoServer(), p.memoryRegistry()];
  await server.listen({ transport: link });
  // All instances are the same server in memory.
  const transport: p.Transport = { ...link, connect: (_, options) => link.connect(link.address, options) };
  const register = (i: number) => registry.register({ id: `i${i}`, service: "Echo", host: "127.0.0.1", port: 1 + i });
  await step("register all", () => repeat(size, register));
  const client = p.createClient({ target: { registry }, transport, balancer: roundRobin, defaults });
  const { echo } = client.service(Echo);
  const call = () => echo({ items: [] });
  await step("first call", call);
  await step("connect to each", () => repeat(size, call));
  await step("1,000 calls", () => repeat(1_000, call));
  await step("one joins and leaves", async () => {
    const lease = await register(size);
    await call();
    await lease.release();
    await call();
  });
  await step("all stop", () => server.close());
  await Promise.all([client.close(), registry.close()]);
};

function endpoints(create: () => Balancer): Job["run"] {
  return async (size, step) => {
    const [balancer, all] = [create(), times(size + 1, (i) => ({ id: `i${i}`, address: `127.0.0.1:${i}` }))];
    await step("one joins or leaves, 20 times", () => repeat(20, (i) => balancer.update(all.slice(i % 2))));
    await step("20,000 picks", () => {
      for (let i = 0; i < 20_000; i++) balancer.pick({ hashKey: `key${i}` })?.done({ result: "ok", elapsedMs: 1 });
    });
  };
}

function variants<T>(name: string, usual: number, of: Record<string, T>, run: (variant: T) => Job["run"]) {
  return Object.fromEntries(Object.entries(of).map(([key, each]) => [`${name}/${key}`, { usual, run: run(each) }]));
}

export const jobs: Readonly<Record<string, Job>> = {
  methods: { usual: 50, run: methods },
  ...variants("fields", 30, formats, fields),
  ...variants("kilobytes", 200, transports, kilobytes),
  ...variants("connections", 50, transports, connections),
  instances: { usual: 100, run: instances },
  ...variants("endpoints", 100, balancers, endpoints),
};
