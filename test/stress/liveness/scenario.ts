import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

/** Bounds the CPU time of a scenario. It is still several times the windows and budgets. */
const maxGroupBytes = 8 * mebibyte;
/** The encoded size of a row of a nested call, rounded up. */
const rowBytes = 16;

/**
 * How the receiver reads a stream. `limited` readers take turns, two at a time, as behind a connection pool. `paused`
 * readers read nothing until the scenario releases them.
 */
export type Reader = "eager" | "slow" | "limited" | "paused";

export type Work =
  | {
      readonly kind: "upload" | "download";
      readonly items: number;
      readonly itemBytes: number;
      readonly reader: Reader;
    }
  | { readonly kind: "unary"; readonly requestBytes: number; readonly replyBytes: number; readonly delayMs: number }
  /** The handler keeps its request until the scenario releases the call, like a subscription or a long poll. */
  | { readonly kind: "hold"; readonly requestBytes: number }
  /** The handler forwards its request to a second server in the same process. The rows are large when decoded. */
  | { readonly kind: "nested"; readonly rows: number; readonly delayMs: number }
  /** The handler keeps its request while it waits for a small call to a slow backend. */
  | { readonly kind: "gateway"; readonly requestBytes: number; readonly delayMs: number }
  /** The handler keeps its request while it streams small items, with a delay before each, and then ends. */
  | { readonly kind: "feed"; readonly requestBytes: number; readonly count: number; readonly delayMs: number };

/** Equal calls that one client starts together. */
export interface CallGroup {
  readonly work: Work;
  readonly count: number;
  readonly client: number;
  readonly startMs: number;
  /** Time after the start at which the client cancels the calls. */
  readonly cancelAfterMs: number | undefined;
  /** How calls that the application holds back are released. */
  readonly release: "cancel" | "resume";
}

/** A time in which processes do not run. `all` is a pause of the whole machine. */
export interface Stall {
  readonly of: "client" | "server" | "all";
  readonly afterMs: number;
  readonly durationMs: number;
}

export interface Scenario {
  readonly seed: number;
  readonly limits: {
    readonly maxProcessReassemblyBytes: number;
    readonly connectionWindowBytes: number;
    readonly maxUnsentBytes: number;
  };
  readonly link: { readonly latencyMs: number; readonly bytesPerSecond: number };
  readonly groups: readonly CallGroup[];
  readonly stalls: readonly Stall[];
}

/** What the protocol under test can carry. */
interface Abilities {
  readonly hasStreams: boolean;
  /** The rows of the largest nested call, which must stay below the limit on a message's decoded size. */
  readonly maxRows?: number | undefined;
}

/** A random mix of honest traffic, under small windows and budgets. */
export function scenarioOf(seed: number, abilities: Abilities): Scenario {
  const choose = new RandomChoices(seededRandom(seed));
  return {
    seed,
    limits: {
      maxProcessReassemblyBytes: choose.of([2, 4, 8, 16]) * mebibyte,
      connectionWindowBytes: choose.of([1, 1, 2, 32]) * mebibyte,
      maxUnsentBytes: choose.of([64 * kibibyte, mebibyte, 16 * mebibyte]),
    },
    link: { latencyMs: choose.of([0, 1, 40]), bytesPerSecond: choose.of([Infinity, Infinity, 5_000_000, 200_000]) },
    groups: Array.from({ length: 1 + choose.below(4) }, () => groupOf(choose, abilities)),
    stalls: Array.from({ length: choose.of([0, 0, 1, 2]) }, (_, index) => stallOf(choose, index)),
  };
}

/** Whether the application itself keeps such a call from finishing, until the scenario releases it. */
export function isHeldBack(work: Work): boolean {
  return work.kind === "hold" || ("reader" in work && work.reader === "paused");
}

/**
 * Whether the requests that handlers keep while they wait stay within the memory budget, as docs/limits.md advises. Half
 * of the budget is for one connection, and a nested call holds its request twice. Gateways and feeds do not count:
 * they end by themselves, so no call may be refused behind them.
 */
export function isWithinLimits({ groups, limits }: Scenario): boolean {
  let keptBytes = 0;
  for (const { work, count } of groups) {
    if (work.kind === "hold") keptBytes += count * work.requestBytes;
    if (work.kind === "nested") keptBytes += count * work.rows * rowBytes;
  }
  return keptBytes <= limits.maxProcessReassemblyBytes / 4;
}

function groupOf(choose: RandomChoices, abilities: Abilities): CallGroup {
  const work = workOf(choose, abilities);
  return {
    work,
    count: Math.max(1, Math.min(choose.of([1, 3, 10, 24, 60]), Math.floor(maxGroupBytes / bytesOf(work)))),
    client: choose.of([0, 0, 1]),
    startMs: choose.of([0, 0, 50, 3000]),
    cancelAfterMs: choose.chance(0.2) ? choose.of([0, 20, 500, 20_000]) : undefined,
    release: choose.of(["cancel", "resume"] as const),
  };
}

function workOf(choose: RandomChoices, { hasStreams, maxRows = 12_000 }: Abilities): Work {
  const size = (): number => choose.of([10, 2000, 40_000, 300_000, 900_000]);
  const delayMs = choose.of([0, 10, 3000]);
  const streamKinds = hasStreams ? (["upload", "upload", "download", "download", "feed"] as const) : [];
  const kind = choose.of(["unary", "hold", "nested", "gateway", ...streamKinds] as const);
  if (kind === "unary") return { kind, requestBytes: size(), replyBytes: size(), delayMs };
  if (kind === "hold") return { kind, requestBytes: size() };
  if (kind === "gateway") return { kind, requestBytes: size(), delayMs: choose.of([7000, 40_000]) };
  if (kind === "feed") return { kind, requestBytes: size(), count: choose.of([3, 12]), delayMs: 3000 };
  if (kind === "nested") return { kind, rows: choose.of([10, 1000, maxRows]), delayMs };
  const [items, itemBytes] = choose.of([
    [3, 10],
    [100, 3000],
    [6, 65_536],
    [2, 400_000],
  ] as const);
  return { kind, items, itemBytes, reader: choose.of(["eager", "slow", "limited", "paused"] as const) };
}

/** The cost of a call, in bytes sent. Rows are sent twice, and are slow to encode. */
function bytesOf(work: Work): number {
  if ("items" in work) return work.items * work.itemBytes;
  if (work.kind === "nested") return 4 * work.rows * rowBytes;
  return work.requestBytes + ("replyBytes" in work ? work.replyBytes : 0);
}

/**
 * A peer cannot tell a stalled process from a dead one, so one end stalls for less than the other end's timeouts: the
 * client's connect timeout, and the server's keepalive timeout. Only the first stall can meet the handshakes.
 */
function stallOf(choose: RandomChoices, index: number): Stall {
  const of = choose.of(["client", "server", "all"] as const);
  const durationMs = { client: 3500, server: 1000, all: choose.of([4000, 20_000, 70_000]) }[of];
  return { of, afterMs: index === 0 ? choose.of([0, 1, 60, 1000]) : 20_000, durationMs };
}
