import { bool, enumeration, f64, type Infer, service, string, struct, uint, unary, union } from "pipit";

/** The kind of a process. */
export const ProcessKind = enumeration(["stations", "inspection", "charts", "non-conformance", "operators"]);
export type ProcessKind = Infer<typeof ProcessKind>;

/** A fault that a process simulates until it is cleared. Crashes and freezes are caused from outside, by the supervisor. */
export const Fault = union({
  none: struct({}),
  /** Delays every call by this much. */
  slow: struct({ delayMs: uint }),
  /** Answers this share of the calls, 0 to 1, with `unavailable` and does not run them. */
  failing: struct({ share: f64 }),
});
export type Fault = Infer<typeof Fault>;

/** Counts of calls, either served or made. Totals are since the start; rates and quantiles are over the last 5 seconds. */
export const CallCounts = struct({
  total: uint,
  failed: uint,
  perSecond: f64,
  /** Of calls with a single reply, because the length of a stream says nothing. 0 if there was none. */
  p50Ms: f64,
  p99Ms: f64,
});
export type CallCounts = Infer<typeof CallCounts>;

/** Statistics of a process. */
export const ProcessStats = struct({
  /** `charts-2`: also the name in the registry. Stays the same over restarts. */
  id: string,
  kind: ProcessKind,
  pid: uint,
  uptimeMs: uint,
  draining: bool,
  fault: Fault,
  /** Calls that it has answered. */
  served: CallCounts,
  /**
   * Calls with a single reply that it has made. `failed` counts `safe` and `once` calls that failed in spite of retries: the number that
   * should stay 0. Declared errors and calls that the caller cancelled are not counted.
   */
  called: CallCounts,
});
export type ProcessStats = Infer<typeof ProcessStats>;

/**
 * Served by every process of the demo, and called at its own address, not through a balancer. Simulated faults do not affect it, so that
 * they can always be ended.
 */
export const Process = service("demo.Process", {
  stats: unary(struct({}), ProcessStats, { idempotency: "safe", timeoutMs: 1000 }),
  inject: unary(struct({ fault: Fault }), struct({}), { idempotency: "idempotent" }),
});
