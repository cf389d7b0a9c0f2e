import type { Result } from "@pipit/balancer";
import type { AttemptReport } from "../../src/endpoints/attempt-report.ts";

/** The report of an attempt that took no time, unless `rest` says otherwise. */
export function attempt(id: string, result: Result, rest: Partial<AttemptReport> = {}): AttemptReport {
  return { id, result, isFault: result === "failed", sentAtMs: 0, nowMs: 0, deadlineMs: Infinity, ...rest };
}
