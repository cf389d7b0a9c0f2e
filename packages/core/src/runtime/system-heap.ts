import { findBuiltin } from "#builtin";

const mib = 2 ** 20;

/** Without a flag, V8 gives its young generation less than a tenth of the heap limit. */
const defaultOldShare = 0.91;

interface NodeProcess {
  readonly execArgv?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
}

interface WorkerThreads {
  readonly resourceLimits?: { readonly maxOldGenerationSizeMb?: number };
}

/**
 * The part of the heap limit that lasting values can take, in bytes. V8 reports only its sum with the young generation,
 * which is 192 MiB on Node 24 even if `--max-old-space-size` is smaller.
 */
export function oldGenerationBytes(limitBytes: number): number {
  const { execArgv = [], env = {} } = (globalThis as { readonly process?: NodeProcess }).process ?? {};
  const flags = [env["NODE_OPTIONS"], ...execArgv].join(" ");
  const flagged = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  // The flag overrides a worker's own limit.
  const bytes = Number(flagged ?? workerLimitMib()) * mib;
  return bytes > 0 && bytes < limitBytes ? bytes : defaultOldShare * limitBytes;
}

function workerLimitMib(): number | undefined {
  return (findBuiltin("node:worker_threads") as WorkerThreads | undefined)?.resourceLimits?.maxOldGenerationSizeMb;
}
