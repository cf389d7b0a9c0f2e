/** What a client sends, and which features both ends use. Passed as JSON to the programs, also to the one in Go. */
export interface Load {
  readonly method: "Echo" | "EchoLater" | "List" | "Bulk" | "Watch" | "Download";
  readonly inFlight: number;
  readonly connections?: number;
  /** The number of records, bytes or chunks. */
  readonly count?: number;
  /** Each call has the 600-byte token of one of this many users, a new request id and a new `traceparent`. */
  readonly users?: number;
  readonly tls?: boolean;
  /** Each call has its own `AbortSignal`. */
  readonly signal?: boolean;
  /** The server is a production gateway, from the folder of that name. */
  readonly gateway?: boolean;
  /** Pipit's `Watch` handler is a synchronous generator. */
  readonly syncGenerator?: boolean;
  readonly nodeFlags?: readonly string[];
  /** The process may use every core. */
  readonly unpinned?: boolean;
  /** The server of 300 methods has the manual's limits for a container of 512 MB. */
  readonly container?: boolean;
  /** The rest is for Pipit on both ends. */
  readonly protocol?: "native" | "grpc" | "triple" | "thrift" | "dubbo";
  /** Calls carry only a text of this length, without a deadline. `Watch` streams `count` copies of it. */
  readonly textLength?: number;
  readonly once?: boolean;
  readonly interceptors?: boolean;
  readonly zod?: boolean;
  /** Every tenth call fails. */
  readonly errors?: boolean;
  /** OpenTelemetry with metrics, and traces of this share of calls. */
  readonly telemetry?: number;
}

/** The systems that are compared. Pipit has its default options, and a rival is tuned unless its name says otherwise. */
export const systemNames = ["Pipit", "tonic", "grpc-go", "grpc-js", "default grpc-go", "default grpc-js"] as const;

/** One of {@link systemNames}. */
export type SystemName = (typeof systemNames)[number];

/** How a load is measured. */
export interface Pace {
  /** Calls that are measured before the warm-up. Default: none. */
  readonly firstCalls?: number;
  /** Calls in each step of the warm-up. Default: 5,000. */
  readonly warmUpCalls?: number;
  /** Calls per second. Default: as many as possible. */
  readonly rate?: number;
  /** Results are per message, and a call has this many. Default: 1. */
  readonly messages?: number;
}

/** A row of the comparison with other implementations. */
export interface Workload extends Load, Pace {
  /** The title of the row. For a server, it also completes "Pipit does best with …". */
  readonly about: string;
  /** Which end is measured. */
  readonly side: "server" | "client";
  /** The server has a client of another server, whose time is not counted. Only Pipit and grpc-js run such a row. */
  readonly hasClient?: boolean;
  /** The least number of calls that warm up a program for Node.js. Default: 30,000. */
  readonly minCalls?: number;
}

const server = { side: "server" } as const;
const busy = { ...server, connections: 50, inFlight: 1000 };
const users = 1000;
const metadata = { method: "EchoLater", users } as const;
const steady = { ...server, ...metadata, connections: 20, inFlight: 20, rate: 2000 };
const few = { ...server, connections: 4, inFlight: 4 };
const records = { method: "List", count: 100, users, minCalls: 40_000 } as const;
const client = { side: "client", signal: true } as const;
const withClient = { side: "server", hasClient: true } as const;
const gateway = {
  ...withClient,
  gateway: true,
  method: "Echo",
  users,
  tls: true,
  connections: 20,
  inFlight: 20,
  warmUpCalls: 1000,
  minCalls: 20_000,
} as const;
const bulk: Workload = {
  ...few,
  about: "1 MiB each way",
  method: "Bulk",
  count: 2 ** 20,
  warmUpCalls: 20,
  minCalls: 200,
};
const stream: Workload = {
  ...few,
  about: "a stream of records",
  method: "Watch",
  count: 1000,
  messages: 1000,
  warmUpCalls: 20,
  minCalls: 200,
};

/** The rows of the comparison, by name. */
export const workloads: Readonly<Record<string, Workload>> = {
  "a-meta": { ...busy, ...metadata, about: "1,000 calls in flight" },
  b: { ...server, ...metadata, about: "200 busy connections", connections: 200, inFlight: 200 },
  c: { ...steady, about: "2,000 calls/s" },
  d: { ...steady, about: "2,000 calls/s over TLS", tls: true },
  e: { ...server, ...records, about: "replies of 100 records", connections: 20, inFlight: 20, warmUpCalls: 600 },
  f: bulk,
  g: stream,
  h: {
    ...few,
    about: "a stream of 64 KiB chunks",
    method: "Download",
    count: 100,
    messages: 100,
    warmUpCalls: 8,
    minCalls: 200,
  },
  "client-1": {
    ...client,
    ...metadata,
    about: "client: one call in flight",
    inFlight: 1,
    warmUpCalls: 2000,
  },
  "client-32": { ...client, ...metadata, about: "client: 32 calls in flight", inFlight: 32 },
  "client-10k": { ...client, ...records, about: "client: replies of 100 records", inFlight: 8, warmUpCalls: 400 },
  "g-client": { ...stream, ...withClient, about: "a stream of records, in a process with a client" },
  gateway: { ...gateway, about: "gateway: 20 calls in flight" },
  "gateway-steady": { ...gateway, about: "gateway: 500 calls/s", rate: 500 },
};

/** The manual's performance advice, by name: a workload, and the change that should make Pipit's server cheaper. */
export const tunings: Readonly<Record<string, readonly [Workload, Partial<Load>]>> = {
  "sync-generator": [stream, { syncGenerator: true }],
  "initial-heap": [bulk, { nodeFlags: ["--initial-old-space-size=128"] }],
};

/** A row of the tables of features and protocols, which have Pipit on both ends. */
export interface Feature extends Partial<Load>, Pace {
  /** The number of servers. Default: 1. */
  readonly servers?: number;
  /** The handler calls another server, whose time is not counted. */
  readonly nested?: boolean;
  /** Multiplies the warm-up. Default: 1. */
  readonly warmUp?: number;
}

const together = { users: 1, signal: true, interceptors: true, tls: true, errors: true, zod: true, telemetry: 0.01 };

/** What production features cost, by name. The first is the plain call. */
export const features: Readonly<Record<string, Feature>> = {
  plain: {},
  metadata: { users: 1 },
  once: { once: true },
  signal: { signal: true },
  telemetry: { telemetry: 0.01 },
  nested: { nested: true },
  interceptors: { interceptors: true },
  tls: { tls: true },
  servers: { servers: 3, warmUp: 3 },
  zod: { zod: true },
  errors: { errors: true },
  "one hop": { ...together, warmUp: 4 },
  "two hops": { ...together, nested: true, warmUp: 5 },
  all: { ...together, servers: 3, nested: true, warmUp: 10 },
};

const textLoads: Readonly<Record<string, Feature>> = {
  "tiny-1": { textLength: 5, inFlight: 1 },
  "tiny-64": { textLength: 5, inFlight: 64, warmUpCalls: 50_000 },
  "100kB-4": { textLength: 100_000, inFlight: 4, warmUpCalls: 500 },
  stream: { textLength: 5, inFlight: 1, method: "Watch", count: 10_000, messages: 10_000, warmUpCalls: 10 },
};

/** The barest calls of each protocol, by name. A name ends in the number of calls in flight. */
export const protocols: Readonly<Record<string, Feature>> = Object.fromEntries(
  (["native", "grpc", "thrift", "dubbo"] as const).flatMap((protocol) =>
    Object.entries(textLoads)
      .filter(([name]) => name !== "stream" || protocol === "native" || protocol === "grpc")
      .map(([name, load]) => [`${protocol}-${name}`, { ...load, protocol }]),
  ),
);
