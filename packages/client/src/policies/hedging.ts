import type { CallOptions } from "@pipit/core";
import { rejectCall } from "@pipit/core/internal";
import type { CallPlan } from "../call/call-plan.ts";
import { linkHedge, takeHedge } from "../call/retries/call-hedge.ts";
import { runForCall } from "../call/state/call-scope.ts";
import type { ClientCall } from "../call/client-call.ts";
import type { CallHost } from "../call/state/call-host.ts";
import { latencyOf, type LatencyTracker } from "./latency-tracker.ts";
import { prepare } from "../call/start-call.ts";
import { withMetadataOnce } from "../support/metadata-once.ts";

/** Options of hedging: a slow call is also sent to another endpoint, and the first response wins. */
export interface HedgeOptions {
  /** Latency percentile of recent calls after which a call is hedged. Default 0.95: about one call in twenty. */
  readonly percentile?: number | undefined;
  /** Shortest wait before a hedge, in milliseconds. Default 1. */
  readonly minDelayMs?: number | undefined;
  /** Hedging delay until enough latencies are measured, in milliseconds. Default: no hedging until then. */
  readonly initialDelayMs?: number | undefined;
}

/**
 * Hedging for one `safe` or `idempotent` method with one reply ("The Tail at Scale", Dean and Barroso, 2013). A hedge
 * costs one retry of the call tree and one of the service's budget, so under overload there are no hedges. The loser is
 * cancelled.
 */
export class Hedging {
  readonly #core: CallHost;
  readonly #plan: CallPlan;
  readonly #latency: LatencyTracker;
  readonly #minDelayMs: number;
  readonly #initialDelayMs: number | undefined;

  constructor(core: CallHost, plan: CallPlan, options: HedgeOptions) {
    this.#core = core;
    this.#plan = plan;
    this.#latency = latencyOf(core, plan.method, options.percentile ?? 0.95);
    this.#minDelayMs = options.minDelayMs ?? 1;
    this.#initialDelayMs = options.initialDelayMs;
  }

  /** Starts a call, and sends a hedged second attempt if no reply has arrived within the hedging delay. */
  start(request: unknown, options: CallOptions | undefined): Promise<unknown> {
    const startedMs = this.#core.clock.now();
    const shared = withMetadataOnce(options);
    const first = prepare(this.#core, this.#plan, request, shared);
    return new Promise((resolve) => {
      let second: ClientCall | undefined;
      let cancelTimer = (): void => {};
      const settle = (call: ClientCall): void => {
        call.resolve = (reply) => {
          cancelTimer();
          this.#latency.record(this.#core.clock.now() - startedMs);
          resolve(reply);
        };
        call.useHedge().onFailed = (error) => {
          cancelTimer();
          // The call has not failed while the other attempt may still succeed.
          if (second === undefined || (first.over && second.over)) resolve(rejectCall(error));
        };
      };
      settle(first);
      first.begin();
      const delayMs = this.#delayMs();
      if (delayMs === undefined || first.over) return;
      cancelTimer = this.#core.clock.after(
        delayMs,
        () => {
          const endpoint = first.latest?.pick.endpoint.id;
          // The call may already be hedged because its connection stalled.
          if (first.over || endpoint === undefined || first.rare?.hedge?.sibling !== undefined || !takeHedge(first))
            return;
          this.#core.counts.hedges++;
          second = runForCall(first, () => prepare(this.#core, this.#plan, request, shared));
          linkHedge(second, first, endpoint);
          settle(second);
          second.begin();
        },
        { background: true },
      );
    });
  }

  #delayMs(): number | undefined {
    const measured = this.#latency.valueMs ?? this.#initialDelayMs;
    return measured === undefined ? undefined : Math.max(this.#minDelayMs, measured);
  }
}
