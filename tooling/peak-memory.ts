import { readFileSync } from "node:fs";

/** The highest resident memory of this process so far, in bytes. */
export function peakResidentBytes(): number {
  // On Linux, `maxRSS` starts at the size that the parent had when it started this process.
  if (process.platform !== "linux") return process.resourceUsage().maxRSS * 1024;
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))?.[1]) * 1024;
}
