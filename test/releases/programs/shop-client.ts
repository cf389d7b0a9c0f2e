// Runs a scenario against servers of shop.ts for each line of input, which is a `ClientCommand`, and prints the result.
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import {
  createClient,
  enumeration,
  Health,
  isRpcError,
  type PipitClient,
  type RpcError,
  serverStream,
  service,
  string,
  struct,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import {
  Added,
  After,
  Calls,
  Headers,
  Orders,
  type Protocol,
  readRepeated,
  repeated,
  Streams,
  transportOf,
} from "./shop.ts";

export interface ClientCommand extends Arguments {
  readonly protocol: Protocol;
  /** For gRPC. */
  readonly userAgent?: string;
  readonly scenario: keyof typeof scenarios;
}

interface Arguments {
  readonly target: readonly string[];
  /** For the scenario `largeMetadata`. */
  readonly maxMetadataBytes?: number;
  /** These two are for the scenario `place`. */
  readonly key?: string;
  readonly item?: string;
}

/** The entries of its maps are not sorted, so a release that sorts them computes another digest of the request. */
const order = {
  id: -(2n ** 62n),
  item: "Grüße, 世界 🐦",
  price: 0.1,
  gift: true,
  state: "paid" as const,
  lines: [{ text: "a" }, { text: "" }],
  quantities: { pear: 2, apple: -1, zucchini: 300, fig: 0 },
  shelves: new Map([
    [9, "top"],
    [-1, "cellar"],
    [200, "far"],
  ]),
};

const scenarios = {
  async unary(client) {
    const orders = [order, { ...order, note: "fragile", lines: [], quantities: {} }];
    const calls = client.service(Calls);
    return Promise.all(orders.map(async (sent) => isDeepStrictEqual({ ...(await calls.echo(sent)) }, sent)));
  },
  async large(client) {
    const calls = client.service(Calls);
    const blobs = [20_000, 70_000, 2_000_000].map((length) => Buffer.alloc(length, `${length} bytes`));
    const intact = await Promise.all(blobs.map(async (data) => data.equals((await calls.blob({ data })).data)));
    // Over gRPC, a client compresses only after it has seen a reply.
    const text = "compress me ".repeat(20_000);
    for (let i = 0; i < 2; i++) intact.push((await calls.compressed({ text })).text === text);
    return intact;
  },
  errors: (client) =>
    Promise.all(["declared", "undeclared"].map((text) => client.service(Calls).refuse({ text }).catch(describe))),
  async oneway(client) {
    await client.service(Calls).note({ text: "noted" });
    return client.service(Calls).noted({ text: "" });
  },
  async metadata(client) {
    let trailer: unknown;
    const { text } = await client.service(Headers).read(
      { text: "" },
      {
        metadata: { tenant: "t1", "trace-bin": Uint8Array.of(0, 128, 255) },
        timeoutMs: 30_000,
        onEnd: ({ trailers }) => (trailer = trailers?.get("served-for")),
      },
    );
    return { ...(JSON.parse(text) as object), trailer };
  },
  async repeatedMetadata(client) {
    const call = client.service(Headers).read({ text: "fail" }, { metadata: repeated("asked") });
    const error = await call.then(
      () => undefined,
      (thrown: unknown) => thrown as RpcError,
    );
    return { ...describe(error), trailers: readRepeated(error?.metadata, "told") };
  },
  /** A raised limit, which the peer does not share, fails one call and not the connection. */
  async largeMetadata(_, { target, maxMetadataBytes }) {
    await using client = createClient({
      target,
      ...(maxMetadataBytes === undefined ? {} : { limits: { maxMetadataBytes } }),
    });
    const read = (text: string, length: number) =>
      client
        .service(Headers)
        .read({ text }, { metadata: { token: "x".repeat(length) } })
        .then(
          (reply) => reply.text,
          (error: RpcError) => error.code,
        );
    return await Promise.all([read("size", 9000), read("large trailers", 1), read("size", 8000)]);
  },
  /** Sends a request of 5,000 bytes, and then a small one. */
  async tooLarge(client) {
    const send = (length: number): Promise<unknown> =>
      client
        .service(Calls)
        .blob({ data: new Uint8Array(length) })
        .then(
          ({ data }) => data.length,
          ({ code, message, attempt }: RpcError) => ({
            code,
            namesLimit: /max\w*MessageBytes/u.test(message),
            attempt,
          }),
        );
    return [await send(5000), await send(10)];
  },
  async userAgent(_, { target }) {
    await using client = createClient({ target, transport: transportOf("grpc", true, "shop/1.0") });
    const streams = client.service(Streams);
    return [await streams.sum([{ count: 1 }]), await streams.sum([{ count: 2 }])];
  },
  async streams(client) {
    const streams = client.service(Streams);
    let leftAt = 0;
    for await (const { count } of streams.count({ count: 1_000_000 })) if ((leftAt = count) === 10) break;
    return {
      leftAt,
      count: (await listOf(streams.count({ count: 1000 }))).filter(({ count }, i) => count === i + 1).length,
      sum: await streams.sum([{ count: 1 }, { count: 2 }, { count: 3 }]),
      chat: await listOf(streams.chat([{ text: "a" }, { text: "b" }])),
      failed: await listOf(streams.chat([{ text: "fail" }])).catch(describe),
    };
  },
  place: (client, { key, item = order.item }) =>
    client
      .service(Orders)
      .place({ ...order, item }, { idempotencyKey: key })
      .catch(describe),
  /** Repeats a call that fails with a declared error. */
  async declinedTwice(client) {
    const place = (): Promise<unknown> =>
      client
        .service(Orders)
        .place({ ...order, item: "sold out" }, { idempotencyKey: "declined" })
        .catch((error: RpcError) => ({
          ...describe(error),
          hasTrailer: error.metadata?.get("replayed-error") !== undefined,
          hasHint: error.message.includes("the stored answer"),
        }));
    return [await place(), await place()];
  },
  health: async (client) => (await client.service(Health).check({})).status,
  async watchHealth(_, { target }) {
    const proto = parseProto(`
      syntax = "proto3";
      package grpc.health.v1;
      message Request { string service = 1; }
      enum Status { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
      message Response { Status status = 1; }
      service Health { rpc Watch(Request) returns (stream Response); }`);
    const status = enumeration(["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"]);
    const watch = serverStream(struct({ service: string }), struct({ status }));
    await using client = createClient({ target, transport: grpc({ proto }) });
    const health = client.service(service("grpc.health.v1.Health", { watch }));
    const statuses: string[] = [];
    for (const name of ["", "earlier.Calls", "earlier.Absent"]) {
      for await (const reply of health.watch({ service: name })) {
        statuses.push(reply.status);
        break;
      }
    }
    return statuses;
  },
  /** Returns the run counts that the server reports, after the balancer has used every server. */
  async failover(client) {
    const growing = client.service(After);
    // Each server answers 1 to its first call.
    const seen: number[] = [];
    while (seen.filter((count) => count === 1).length < 2 && seen.length < 1000) {
      seen.push((await growing.first({ text: "" })).count);
    }
    const counts: number[] = [];
    for (let i = 0; i < 4; i++) counts.push((await growing.added({ text: "" })).count);
    for (let i = 0; i < 4; i++) counts.push((await client.service(Added).fresh({ text: "" })).count);
    return { usedBoth: seen.length < 1000, runs: counts.map((count) => count - (counts[0] as number) + 1) };
  },
} satisfies Record<string, (client: PipitClient, command: Arguments) => Promise<unknown>>;

async function listOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

function describe(thrown: unknown): object {
  if (!isRpcError(thrown)) throw thrown;
  const { code, error, data, message } = thrown;
  return { code, error, data, message: message.split(" (")[0] };
}

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line) as ClientCommand;
  const { protocol, target, scenario, userAgent } = command;
  const client = createClient({ target, transport: transportOf(protocol, true, userAgent), balancer: roundRobin });
  const result = await scenarios[scenario](client, command).catch((error: unknown) => ({ thrown: String(error) }));
  await client.close();
  console.log(JSON.stringify(result));
}
