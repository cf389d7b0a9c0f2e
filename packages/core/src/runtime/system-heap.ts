/** What the guards of the heap need from V8, beyond its statistics. */
import { findBuiltin } from "#builtin";
import { loadBuiltin } from "./system-runtime.ts";

const mib = 2 ** 20;

/** Without a flag, V8 gives its young generation less than a tenth of the heap limit. */
const defaultOldShare = 0.91;

interface Host {
  readonly gc?: Collector;
  readonly process?: {
    readonly execArgv?: readonly string[];
    readonly env?: Readonly<Record<string, string | undefined>>;
  };
}

interface WorkerThreads {
  readonly resourceLimits?: { readonly maxYoungGenerationSizeMb?: number };
}

/**
 * The part of the heap limit that lasting values can take, in bytes. V8 reports only its sum with the young generation,
 * which is up to 192 MiB on Node 24, even if `--max-old-space-size` is smaller.
 */
export function oldGenerationBytes(limitBytes: number): number {
  const { execArgv = [], env = {} } = (globalThis as Host).process ?? {};
  const flags = [env["NODE_OPTIONS"], ...execArgv].join(" ");
  const flaggedMib = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  // A worker with an `execArgv` of its own does not see the flag, although that overrides its `maxOldGenerationSizeMb`.
  const { resourceLimits } = (findBuiltin("node:worker_threads") as WorkerThreads | undefined) ?? {};
  const sizes = [flaggedMib * mib, limitBytes - Number(resourceLimits?.maxYoungGenerationSizeMb) * mib];
  return sizes.find((bytes) => bytes > 0 && bytes < limitBytes) ?? defaultOldShare * limitBytes;
}

/** A minor collection frees only young values. A major one blocks for up to a second for each GB of the heap. */
export type Collection = "minor" | "major";

/** V8's `gc`. Without options, it runs a major collection. */
type Collector = (options?: { readonly type: "minor" }) => void;

let collect: Collector | undefined;

/** Runs a garbage collection, if the runtime can. */
export function collectGarbage(type: Collection): void {
  collect ??= (globalThis as Host).gc ?? exposeCollector();
  if (type === "minor") collect({ type });
  else collect();
}

/** Node has no API for a synchronous collection. The flag gives `gc` only to the contexts that are created while it is set. */
function exposeCollector(): Collector {
  try {
    const v8 = loadBuiltin("node:v8") as { setFlagsFromString(flags: string): void };
    const vm = loadBuiltin("node:vm") as { runInNewContext(code: "gc"): Collector };
    v8.setFlagsFromString("--expose-gc");
    try {
      return vm.runInNewContext("gc");
    } finally {
      v8.setFlagsFromString("--no-expose-gc");
    }
  } catch {
    return () => undefined;
  }
}
