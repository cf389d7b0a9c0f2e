/** What the guards of the heap need from V8, beyond its statistics. */
import { findBuiltin } from "#builtin";
import { heapStatistics, loadBuiltin, runtimeVersions } from "./system-runtime.ts";

const mib = 2 ** 20;

/** Without a flag, the old generation has 91 to 99 % of the heap limit. */
const defaultOldShare = 0.95;

interface NodeProcess {
  readonly execArgv?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
}

interface WorkerThreads {
  readonly isMainThread?: boolean;
  readonly resourceLimits?: { readonly maxOldGenerationSizeMb?: number };
}

/**
 * The part of the heap limit that lasting values can take, in bytes. V8 reports only its sum with the young generation,
 * which is up to 192 MiB on Node 24, even if `--max-old-space-size` is smaller. If the size is unknown, the result is
 * rather too large, so that no request is refused in error.
 */
export function oldGenerationBytes(limitBytes: number): number {
  // What Bun reports as its limit grows with the heap.
  if ("bun" in runtimeVersions) return Number.POSITIVE_INFINITY;
  const flaggedMib = [...nodeFlags().matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  const workerMib = workerThreads()?.resourceLimits?.maxOldGenerationSizeMb;
  const sizes = [flaggedMib, workerMib].map((size) => Number(size) * mib);
  // A setting may not be in force, as when dotenv has loaded `NODE_OPTIONS`.
  return sizes.find((bytes) => isYoungGeneration(limitBytes - bytes)) ?? defaultOldShare * limitBytes;
}

function workerThreads(): WorkerThreads | undefined {
  return findBuiltin("node:worker_threads") as WorkerThreads | undefined;
}

function nodeFlags(): string {
  const { execArgv = [], env = {} } = (globalThis as { readonly process?: NodeProcess }).process ?? {};
  return [env["NODE_OPTIONS"], ...execArgv].join(" ");
}

/** The young generation has three spaces, each of a power of two in MiB, and by default of at most 64. */
function isYoungGeneration(bytes: number): boolean {
  const isPossible = bytes <= 192 * mib || /--max[-_]semi[-_]space[-_]size/.test(nodeFlags());
  return isPossible && Number.isInteger(Math.log2(bytes / 3 / mib));
}

/** A minor collection frees only young values. A major one blocks for up to a second for each GB of the heap. */
export type Collection = "minor" | "major";

/** V8's `gc`. Without options, it runs a major collection. */
type Collector = (options?: { readonly type: "minor" }) => void;

/** False if the runtime has none. */
let collect: Collector | false | undefined;

/** Runs a garbage collection. Returns false if the runtime cannot. */
export function collectGarbage(type: Collection): boolean {
  collect ??= findCollector() ?? false;
  if (collect === false) return false;
  if (type === "minor") collect({ type });
  else collect();
  return true;
}

/** The pauses that forced minor collections cause grow with the heap, to almost a second at 1 GB. */
const smallHeapBytes = 128 * mib;

/**
 * Runs a minor collection if the heap is small, and returns whether it has run one. Bun and Deno would run a major one
 * instead, so they get none. On Node 24, frequent calls also make the major collections longer and more frequent.
 */
export function collectYoungGarbage(): boolean {
  if ("bun" in runtimeVersions || "deno" in runtimeVersions) return false;
  return heapStatistics().usedBytes <= smallHeapBytes && collectGarbage("minor");
}

/** Node has no API for a synchronous collection. The flag gives `gc` only to the contexts that are created while it is set. */
function findCollector(): Collector | undefined {
  try {
    const v8 = loadBuiltin("node:v8") as { setFlagsFromString(flags: string): void };
    const vm = loadBuiltin("node:vm") as { runInNewContext(code: string): Collector | undefined };
    const exposed = vm.runInNewContext("globalThis.gc");
    // Setting a frozen flag aborts the process, and a worker cannot tell whether the flags of its process are frozen.
    const maySetFlags = workerThreads()?.isMainThread === true && !/--freeze[-_]flags/.test(nodeFlags());
    if (exposed !== undefined || !maySetFlags) return exposed;
    v8.setFlagsFromString("--expose-gc");
    try {
      return vm.runInNewContext("globalThis.gc");
    } finally {
      v8.setFlagsFromString("--no-expose-gc");
    }
  } catch {
    return undefined;
  }
}
