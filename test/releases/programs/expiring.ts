// Prints the addresses of three servers for each protocol. Their subscription expires twice, and then sends the servers
// that it has visited. For each line of input, which is a `Subscribe`, it subscribes with a hash key and prints those.
import { createInterface } from "node:readline";
import { array, channel, createClient, createServer, serverStream, service, string, struct, tcp, u32 } from "pipit";
import { ringHash } from "pipit/balancer";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";

const Rooms = service("earlier.Rooms", {
  watch: serverStream(struct({ room: string }), struct({ servers: array(u32) }), {
    idempotency: "safe",
    subscription: true,
  }),
});
const proto = parseProto(`syntax = "proto3"; package earlier;
  message Room { string room = 1; }
  message Visits { repeated uint32 servers = 1; }
  service Rooms { rpc Watch(Room) returns (stream Visits); }`);
const transports = { native: () => tcp(), grpc: () => grpc({ proto }), http: () => http() };

export type Addresses = Readonly<Record<keyof typeof transports, string[]>>;
export interface Subscribe {
  readonly protocol: keyof Addresses;
  readonly target: string[];
}

// The wall clock stands still, so that on a busy machine no user expires before the handler has started.
const nowMs = Date.now();
Date.now = () => nowMs;

const expiries = 2;
const visits: number[] = [];

async function serve(index: number, protocol: keyof Addresses): Promise<string> {
  const identify = () => ({ id: "ada", expiresAtMs: nowMs + (visits.length < expiries ? 10 : 3_600_000) });
  const server = createServer({ identify }).handle(Rooms, {
    async *watch(_, { signal }) {
      if (visits.push(index) <= expiries) yield* channel<never>({ signal });
      else yield { servers: visits.splice(0) };
    },
  });
  return `127.0.0.1:${(await server.listen({ transport: transports[protocol]() })).port}`;
}

const serveThree = (protocol: keyof Addresses) => Promise.all([0, 1, 2].map((index) => serve(index, protocol)));
const addresses: Addresses = {
  native: await serveThree("native"),
  grpc: await serveThree("grpc"),
  http: await serveThree("http"),
};
console.log(JSON.stringify(addresses));

for await (const line of createInterface(process.stdin)) {
  const { protocol, target } = JSON.parse(line) as Subscribe;
  await using client = createClient({ target, transport: transports[protocol](), balancer: ringHash });
  const visited: number[] = [];
  const options = { hashKey: "lobby", timeoutMs: 120_000 };
  for await (const { servers } of client.service(Rooms).watch({ room: "lobby" }, options)) visited.push(...servers);
  console.log(JSON.stringify(visited));
}
process.exit();
