import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";

/** Everything that a seed decides before the start, as plain data. The simulation draws its pauses itself. */
export interface Scenario {
  readonly seed: number;
  readonly protocol: Protocol;
  /** Whether each of the two servers keeps its replies in memory, or both use one database. */
  readonly store: "memory" | "database";
  /** The client's option `retry.sharedReplyStore`. With stores in memory, it is a mistake. */
  readonly sharedReplyStore: boolean;
  /** The client's interceptors, outermost first. */
  readonly interceptors: readonly Behavior[];
  readonly hasFallback: boolean;
  readonly hasConcurrencyLimit: boolean;
  /** Whether the client is connected to both servers before the first write. */
  readonly isWarm: boolean;
  readonly writes: readonly Write[];
  readonly faults: readonly Fault[];
}

const protocols = ["native", "native", "grpc", "triple", "dubbo", "http1", "http2", "websocket"] as const;
export type Protocol = (typeof protocols)[number];

/** The interceptors that can call `next` more than once. */
export const repeating = ["retries", "limits each try", "hedges", "sends again after a reply"] as const;
const behaviors = [...repeating, "retries", "waits", "times out", "sends after its failure", "maps", "peeks"] as const;
export type Behavior = (typeof behaviors)[number];

const strategies = ["proxy", "proxy", "failover", "failfast", "failback", "failback", "broadcast"] as const;
const sources = [
  "array",
  "iterable",
  "generator",
  "async generator",
  "iterator",
  "Node stream",
  "web stream",
  "channel",
] as const;
export type Source = (typeof sources)[number];

/** What the application wants to write. */
export interface Write {
  /** `charge` is `once`, `put` and `sync` are idempotent, and the others may not repeat. */
  readonly method: "charge" | "post" | "put" | "upload" | "sync" | "chat";
  /** For a unary method. */
  readonly strategy: (typeof strategies)[number] | "forking";
  /** For a stream of requests. */
  readonly source: Source;
  readonly itemCount: number;
  /** Whether the application gives a failed upload's source to a second call. */
  readonly reusesSource: boolean;
  readonly startMs: number;
  readonly timeoutMs: number;
  readonly cancelAfterMs: number | undefined;
  readonly handlerMs: number;
  /** How the first request that reaches a server ends. */
  readonly firstRequest: "succeeds" | "is refused" | "fails early" | "fails late" | "is refused after its run";
}

export interface Fault {
  readonly kind: "reset" | "lost requests" | "lost replies" | "restart" | "shutdown";
  readonly server: 0 | 1;
  readonly atMs: number;
}

export function scenarioOf(seed: number): Scenario {
  const choose = new RandomChoices(seededRandom(seed));
  const protocol = choose.of(protocols);
  const store = choose.of(["memory", "memory", "database"] as const);
  return {
    seed,
    protocol,
    store,
    sharedReplyStore: choose.chance(store === "database" ? 0.7 : 0.2),
    interceptors: Array.from({ length: choose.of([0, 1, 1, 2, 2, 3]) }, () => choose.of(behaviors)),
    hasFallback: choose.chance(0.15),
    hasConcurrencyLimit: choose.chance(0.15),
    isWarm: choose.chance(0.6),
    writes: Array.from({ length: 2 + choose.below(3) }, () => writeOf(choose, protocol)),
    faults: Array.from({ length: choose.below(3) }, () => ({
      kind: choose.of(["reset", "reset", "lost requests", "lost replies", "restart", "shutdown"] as const),
      server: choose.of([0, 1] as const),
      atMs: choose.of([0, 0, 20, 50]) + choose.below(12),
    })),
  };
}

function writeOf(choose: RandomChoices, protocol: Protocol): Write {
  const unary = ["charge", "charge", "charge", "post", "put"] as const;
  const streaming = ["upload", "upload", "upload", "sync", "chat"] as const;
  const method = choose.of<Write["method"]>(protocol === "dubbo" ? unary : [...unary, ...streaming]);
  return {
    method,
    strategy: method === "put" && choose.chance(0.5) ? "forking" : choose.of(strategies),
    source: choose.of(sources),
    itemCount: choose.of([1, 3, 3, 6]),
    reusesSource: choose.chance(0.3),
    startMs: choose.of([0, 0, 20]),
    timeoutMs: choose.of([30, 1000, 1000, 8000]),
    cancelAfterMs: choose.chance(0.1) ? choose.of([0, 4, 25]) : undefined,
    handlerMs: choose.of([0, 10, 60]),
    firstRequest: choose.of([
      "succeeds",
      "succeeds",
      "is refused",
      "fails early",
      "fails late",
      "is refused after its run",
    ] as const),
  };
}
