import { findBuiltin } from "#builtin";

const mib = 2 ** 20;

/** Without a flag, V8 gives its young generation less than a tenth of the heap limit. */
const defaultOldShare = 0.91;

/** The young generation of Node 24 on a large machine. It keeps that size if a flag makes the old generation smaller. */
const largestYoungBytes = 192 * mib;

interface NodeProcess {
  readonly execArgv?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
}

interface WorkerThreads {
  readonly resourceLimits?: { readonly maxOldGenerationSizeMb?: number };
}

/** The part of the heap limit that lasting values can take, in bytes. V8 reports only its sum with the young generation. */
export function oldGenerationBytes(limitBytes: number): number {
  const { execArgv = [], env = {} } = (globalThis as { readonly process?: NodeProcess }).process ?? {};
  const flags = [env["NODE_OPTIONS"], ...execArgv].join(" ");
  const flagged = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  // The flag overrides a worker's own limit.
  const bytes = Number(flagged ?? workerLimitMib()) * mib;
  if (bytes > 0 && bytes < limitBytes) return bytes;
  // A worker with an `execArgv` of its own does not see the flag that has lowered its limit.
  const isLowered = bytes >= limitBytes || /--max[-_]old[-_]space[-_]size[-_]percentage/.test(flags);
  return isLowered ? Math.max(limitBytes - largestYoungBytes, limitBytes / 3) : defaultOldShare * limitBytes;
}

function workerLimitMib(): number | undefined {
  return (findBuiltin("node:worker_threads") as WorkerThreads | undefined)?.resourceLimits?.maxOldGenerationSizeMb;
}
