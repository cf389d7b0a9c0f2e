import type { BaseEndpoint, LoadReport } from "../contract.ts";
import type { Filled } from "./options.ts";
import type { Backend } from "./backend.ts";

/** Reported load older than this is ignored, in milliseconds. */
const loadExpiryMs = 10_000;

/** Cap on reported event loop delay, so that one bogus report cannot exclude an endpoint. */
const maxLoopDelayMs = 1_000;

/** Cap on reported calls in flight, above any realistic value. */
const maxInFlight = 100_000;

/** Cap on reported utilization: 100 times the server's capacity. */
const maxUtilization = 100;

/** Cap on reported calls per second, above any realistic value. */
const maxCallsPerSecond = 10_000_000;

/** Weight of one load report in the moving average of the calls in flight that all servers report. */
const sampleWeight = 1 / 16;

/** Cap on the cost multiplier for a server's reported calls in flight. */
const maxLoadFactor = 4;

/** Keeps the load that servers report, for one pool. */
export class LoadTracker {
  /** Moving average of the calls in flight that all servers report. */
  #typicalInFlight = 0;

  /** Stores a server's report, clamped. Fields that are absent or not numbers keep their last value. */
  record<E extends BaseEndpoint>(backend: Backend<E>, report: LoadReport, nowMs: number): void {
    backend.hasReportedLoad = true;
    const delayMs = clamped(report.eventLoopDelayMs, maxLoopDelayMs);
    if (delayMs >= 0) {
      backend.loopDelayMs = delayMs;
      backend.loopDelayAtMs = nowMs;
    }
    const inFlight = clamped(report.inFlight, maxInFlight);
    if (inFlight >= 0) {
      backend.serverInFlight = inFlight;
      backend.serverInFlightAtMs = nowMs;
      backend.serverLoad = Math.max(0, inFlight - backend.streams);
      this.#typicalInFlight += (backend.serverLoad - this.#typicalInFlight) * sampleWeight;
    }
    const utilization = clamped(report.utilization, maxUtilization);
    const callsPerSecond = clamped(report.callsPerSecond, maxCallsPerSecond);
    if (utilization <= 0 || callsPerSecond <= 0) return;
    backend.utilization = utilization;
    backend.callsPerSecond = callsPerSecond;
    backend.errorsPerSecond = Math.max(0, clamped(report.errorsPerSecond, callsPerSecond));
    if (backend.weightReportedAtMs === Number.NEGATIVE_INFINITY) backend.weightReportsSinceMs = nowMs;
    backend.weightReportedAtMs = nowMs;
  }

  /**
   * Returns a cost multiplier from 1 to 4: the square root of the server's calls in flight ÷ the average of all
   * servers. Never below 1, because a slow server that clients avoid reports few calls, and must not attract more.
   */
  loadFactor<E extends BaseEndpoint>(backend: Backend<E>, nowMs: number): number {
    const inFlight = backend.serverLoad;
    if (inFlight <= this.#typicalInFlight || serverInFlight(backend, nowMs) < 0) return 1;
    return Math.min(maxLoadFactor, Math.sqrt((inFlight + 1) / (this.#typicalInFlight + 1)));
  }
}

/** Returns the event loop delay that the server last reported, or 0 if the report has expired. */
export function loopDelayMs<E extends BaseEndpoint>(backend: Backend<E>, nowMs: number): number {
  return nowMs - backend.loopDelayAtMs < loadExpiryMs ? backend.loopDelayMs : 0;
}

/** Returns the number of calls in flight that the server last reported, or −1 if the report has expired. */
export function serverInFlight<E extends BaseEndpoint>(backend: Backend<E>, nowMs: number): number {
  return nowMs - backend.serverInFlightAtMs < loadExpiryMs ? backend.serverInFlight : -1;
}

/** Options for computing weights from server load reports, as in gRFC A58. */
export interface ReportedWeightOptions {
  /** How long an endpoint must have sent load reports before they set its weight, in milliseconds. Default 10,000. */
  readonly blackoutMs?: number | undefined;
  /** Age at which a load report no longer sets the endpoint's weight, in milliseconds. Default 180,000. */
  readonly expiryMs?: number | undefined;
  /** How often weights are computed, in milliseconds. Default 1,000, at least 100. */
  readonly periodMs?: number | undefined;
  /** How strongly errors lower an endpoint's weight: gRFC A58's `error_utilization_penalty`. Default 1. */
  readonly errorPenalty?: number | undefined;
}

/** Returns calls per second ÷ (utilization + error rate × penalty), or 0 if there is no usable load report. */
export function reportedWeight<E extends BaseEndpoint>(
  backend: Backend<E>,
  nowMs: number,
  options: Filled<ReportedWeightOptions>,
): number {
  if (backend.weightReportedAtMs === Number.NEGATIVE_INFINITY) return 0;
  if (nowMs - backend.weightReportedAtMs >= options.expiryMs) {
    // Forget the expired report, so that the next report starts a new blackout period.
    backend.weightReportedAtMs = Number.NEGATIVE_INFINITY;
    return 0;
  }
  if (nowMs - backend.weightReportsSinceMs < options.blackoutMs) return 0;
  const errorRate = backend.errorsPerSecond / backend.callsPerSecond;
  return backend.callsPerSecond / (backend.utilization + errorRate * options.errorPenalty);
}

/** `value` clamped to 0–`max`, or −1 if it is not a number. */
function clamped(value: number | undefined, max: number): number {
  if (typeof value !== "number" || Number.isNaN(value)) return -1;
  return Math.min(Math.max(value, 0), max);
}
