import type { Pace } from "../support/compare.ts";

/** What a client sends, and how both ends are set up. Passed as JSON to the programs, also to the one in Go. */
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
  readonly protocol?: "native" | "grpc" | "thrift" | "dubbo";
  /** Calls carry only a text of this length, without a deadline. `Watch` streams `count` copies of it. */
  readonly textLength?: number;
  /** The contract of the 300 methods is declared with Zod. */
  readonly zod?: boolean;
}

/** Pipit has its default options, and the rivals are tuned. The other end of the calls has default options. */
export type SystemName = "Pipit" | "tonic" | "grpc-go" | "grpc-js" | "default grpc-go" | "default grpc-js";

/** A row of the comparison with other implementations. */
export interface Workload extends Load, Pace {
  readonly title: string;
  /** Which end is measured. */
  readonly side: "server" | "client";
}

const users = 1000;
const small = { side: "server", method: "EchoLater", users, warmUp: 24_000 } as const;
const paced = { ...small, connections: 20, inFlight: 20, rate: 2000, slice: 120 };
const records = { method: "List", count: 100, users, warmUp: 8000, slice: 200 } as const;
const few = { side: "server", connections: 4, inFlight: 4, warmUp: 200 } as const;
const bulk: Workload = { ...few, title: "1 MiB each way", method: "Bulk", count: 2 ** 20, slice: 16 };
const stream: Workload = {
  ...few,
  title: "a stream of records",
  method: "Watch",
  count: 1000,
  messages: 1000,
  slice: 8,
};

/** The rows that measure servers, by name. */
export const workloads: Readonly<Record<string, Workload>> = {
  "in-flight": { ...small, title: "1,000 calls in flight", connections: 50, inFlight: 1000, slice: 3000, slices: 4 },
  // grpc-go's heap is large here, so it grows for longer, and is seldom collected.
  connections: { ...small, title: "200 busy connections", connections: 200, inFlight: 200, warmUp: 36_000, slice: 800 },
  paced: { ...paced, title: "2,000 calls/s on a core" },
  tls: { ...paced, title: "2,000 calls/s on a core, over TLS", tls: true },
  records: { ...records, side: "server", title: "replies of 100 records", connections: 20, inFlight: 20 },
  bulk,
  stream,
  chunks: { ...few, title: "a stream of 64 KiB chunks", method: "Download", count: 100, messages: 100, slice: 4 },
};

const client = { side: "client", signal: true } as const;

/** The rows that measure clients and a gateway, by name. */
export const clients: Readonly<Record<string, Workload>> = {
  "client-1": {
    ...small,
    ...client,
    title: "a client with one call in flight",
    inFlight: 1,
    warmUp: 16_000,
    slice: 200,
  },
  "client-32": { ...small, ...client, title: "a client with 32 calls in flight", inFlight: 32, slice: 320 },
  gateway: {
    ...small,
    title: "a gateway with 20 calls in flight",
    gateway: true,
    method: "Echo",
    tls: true,
    connections: 20,
    inFlight: 20,
    warmUp: 12_000,
    slice: 100,
  },
};

/** The manual's performance advice, by name: a workload, and the change that should make Pipit's server cheaper. */
export const tunings: Readonly<Record<string, readonly [Workload, Partial<Workload>]>> = {
  "sync-generator": [
    stream,
    { title: "a stream of records, from a synchronous generator", syncGenerator: true, slice: 20 },
  ],
  "initial-heap": [
    bulk,
    { title: "1 MiB each way, with `--initial-old-space-size=128`", nodeFlags: ["--initial-old-space-size=128"] },
  ],
};

const textLoads: Readonly<Record<string, Load & Pace>> = {
  "tiny-1": { method: "Echo", textLength: 5, inFlight: 1, warmUp: 24_000, slice: 500 },
  "tiny-64": { method: "Echo", textLength: 5, inFlight: 64, warmUp: 100_000, slice: 6400 },
  "100kB-4": { method: "Echo", textLength: 100_000, inFlight: 4, warmUp: 2000, slice: 80 },
  stream: { method: "Watch", textLength: 5, inFlight: 1, count: 10_000, messages: 10_000, warmUp: 60, slice: 5 },
};

/** The barest calls of each protocol, by name. A name ends in the number of calls in flight. */
export const protocols: Readonly<Record<string, Load & Pace & { readonly title: string }>> = Object.fromEntries(
  (["native", "grpc", "thrift", "dubbo"] as const).flatMap((protocol) =>
    Object.entries(textLoads)
      .filter(([name]) => name !== "stream" || protocol === "native" || protocol === "grpc")
      .map(([name, load]) => [`${protocol}-${name}`, { ...load, protocol, title: "both ends" }]),
  ),
);
