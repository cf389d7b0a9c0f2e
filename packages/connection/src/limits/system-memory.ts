import { loadBuiltin } from "@pipit/core/internal";

/** Mapped files count up to this size, which covers Node's own code. A process cannot run without those pages. */
const codeBytes = 64 * 1024 * 1024;

/** The memory of a process, in bytes. */
export interface SystemMemory {
  /** The limit of the process's container, or else the memory of its machine. */
  readonly limitBytes: number;
  /** What the process does not occupy of that. Negative if it has been allowed to exceed its limit. */
  readonly freeBytes: number;
}

/** Reads the limit anew each time, since a container can be resized. Undefined if the runtime does not report both. */
export function readSystemMemory(): SystemMemory | undefined {
  try {
    const { totalmem } = loadBuiltin("node:os") as { totalmem: () => number };
    const limitBytes = Math.min(totalmem(), containerLimitBytes());
    const residentBytes = process.memoryUsage.rss() - reclaimableBytes();
    return limitBytes > 0 && residentBytes > 0 ? { limitBytes, freeBytes: limitBytes - residentBytes } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Without a limit, `process.constrainedMemory` returns undefined, 0, or about 2 ** 63 or 2 ** 64, depending on the
 * versions of Node and of cgroups. With cgroup v1, it returns the soft limit if that is lower, as with Docker's
 * `--memory-reservation`, although a process may exceed that one freely. See `uv_get_constrained_memory` in libuv.
 */
function containerLimitBytes(): number {
  const reported = process.constrainedMemory?.() || Number.POSITIVE_INFINITY;
  const isSoft = reported === readCgroupV1("memory.soft_limit_in_bytes");
  return isSoft ? (readCgroupV1("memory.limit_in_bytes") ?? reported) : reported;
}

function readCgroupV1(name: string): number | undefined {
  const text = readText(`/sys/fs/cgroup/memory/${name}`);
  return text === undefined ? undefined : Number(text);
}

/** The resident size includes the page cache of mapped files, such as LMDB's, which Linux frees when it needs memory. */
function reclaimableBytes(): number {
  const kib = /^RssFile:\s*(\d+)/m.exec(readText("/proc/self/status") ?? "")?.[1] ?? 0;
  return Math.max(0, Number(kib) * 1024 - codeBytes);
}

function readText(path: string): string | undefined {
  try {
    const fs = loadBuiltin("node:fs") as { readFileSync: (path: string, encoding: "utf8") => string };
    return fs.readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}
