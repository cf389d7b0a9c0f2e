/** What the programs for Node.js share. Each takes a {@link Job} as JSON in its argument; see also ../support/processes.ts. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import type { Slice, SliceResult } from "../support/processes.ts";
import { withOrigin } from "../support/varied-text.ts";
import type { DataFiles } from "./data-files.ts";
import { newToken } from "./tokens.ts";
import type { Load } from "./workloads.ts";

/** The argument of a program. */
export interface Job extends Load, DataFiles {
  /** Whether grpc-go or grpc-js is set up for speed; see go/tuning.go and grpc-js-setup.ts. */
  readonly tuned: boolean;
  /** The servers to call. Without any, the program is a server. */
  readonly ports?: readonly number[];
  /** The server that a server's handlers call. */
  readonly backend?: number;
  /** Whether the client in Go decodes replies. When it only generates load, it does not. */
  readonly decode?: boolean;
  readonly proto: string;
  readonly certificate: string;
  readonly key: string;
  /** Selects the programs with 300 methods, which call these instead of `method`. */
  readonly many?: ManyFiles;
}

/** The paths of the files that many/setup.ts generates. */
export interface ManyFiles {
  /** Pipit's generated module. */
  readonly contract: string;
  readonly goSources: readonly string[];
  /** The `exchanges` of many/traffic.ts, as JSON. */
  readonly exchanges: string;
  /** One of its `orders`, as JSON. */
  readonly order: string;
}

// A normal exit writes the profile of `--cpu-prof`.
process.on("SIGTERM", () => process.exit());

/** The job of this process. */
export const job = JSON.parse(process.argv[2] as string) as Job;

/** Reads the certificate, which is its own authority, and its key. */
export const readTls = (): { cert: Buffer; key: Buffer } => ({
  cert: readFileSync(job.certificate),
  key: readFileSync(job.key),
});

/** Returns a function that gives the `items` in turn, without end. */
export function cycle<T>(items: readonly T[]): () => T {
  let count = 0;
  return () => items[count++ % items.length] as T;
}

/** A message of the download. */
export const chunk = { data: Buffer.alloc(65_536, 7) };

/** Returns a function that gives the metadata of the next call. Ids repeat after 8,192 calls: no header table holds that many. */
export function metadataSource(users: number): () => Record<string, string> {
  const hex = (bytes: number): string => randomBytes(bytes).toString("hex");
  const tokens = Array.from({ length: users }, (_, i) => withOrigin(i, newToken()));
  const ids = Array.from({ length: 8192 }, () => hex(16));
  const traces = ids.map((_, i) => withOrigin(i, `00-${hex(16)}-${hex(8)}-01`));
  let count = 0;
  return () => ({
    authorization: tokens[++count % users] as string,
    "x-request-id": ids[count & 8191] as string,
    traceparent: traces[count & 8191] as string,
  });
}

/** Runs the slices that arrive on standard input, and exits at its end. */
export async function runSlices(call: (worker: number) => PromiseLike<unknown>): Promise<never> {
  console.log("ready");
  for await (const line of createInterface({ input: process.stdin })) {
    const { calls } = JSON.parse(line) as Slice;
    let [started, failure] = [0, ""];
    const work = async (worker: number): Promise<void> => {
      try {
        while (started++ < calls) await call(worker);
      } catch (error) {
        failure = String(error);
      }
    };
    await Promise.all(Array.from({ length: job.inFlight }, (_, worker) => work(worker)));
    console.log(JSON.stringify({ failure } satisfies SliceResult));
  }
  process.exit();
}
