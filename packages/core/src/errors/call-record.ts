import type { Code } from "./code.ts";
import type { Handled } from "./rpc-error.ts";

/** One attempt of a call: it was sent to one endpoint. */
export interface AttemptRecord {
  /** From 1. */
  readonly attempt: number;
  /** Where it went: `host:port`. */
  readonly endpoint: string;
  /** Why that endpoint: the policy's name, `"elsewhere"` (another one had refused the call), `"retry"`, `"hedge"`, … */
  readonly reason: string;
  /** From the start of the call to this attempt. */
  readonly startedAtMs: number;
  /** How long this attempt took. */
  readonly elapsedMs: number;
  /** Absent when this attempt answered. */
  readonly code?: Code | undefined;
  readonly message?: string | undefined;
  readonly handled?: Handled | undefined;
}

/** Why a call was not retried: retries are off, the call tree's retries or the service's budget are used up, or there is no time left. */
export type NoRetryReason = "retries off" | "tree spent" | "budget spent" | "deadline";

/** Something that happened to a call besides its attempts. `atMs` counts from the start of the call. */
export type CallDecision =
  /** It waits before a retry; `asked` if the server said for how long. */
  | { readonly type: "backoff"; readonly atMs: number; readonly delayMs: number; readonly asked: boolean }
  /** It could have been retried, and was not. */
  | { readonly type: "no retry"; readonly atMs: number; readonly why: NoRetryReason }
  /** It was slow, and was also sent to another endpoint. */
  | { readonly type: "hedge"; readonly atMs: number }
  | { readonly type: "no hedge"; readonly atMs: number; readonly why: NoRetryReason }
  /** The other attempt was answered first, and the call was cancelled at this endpoint. */
  | { readonly type: "hedge lost"; readonly atMs: number; readonly endpoint: string }
  /** Its failure opened the circuit breaker of this endpoint. */
  | { readonly type: "breaker opened"; readonly atMs: number; readonly endpoint: string }
  /** It waited for the client's concurrency limit. */
  | { readonly type: "queued"; readonly atMs: number; readonly waitedMs: number };

/** What happened to a call. Every error has it as `record`, and `onEnd` gets it for successes too. */
export interface CallRecord {
  readonly service: string;
  readonly method: string;
  /** The client's target: an address, a list of them, or the name of the service. */
  readonly target: string;
  readonly elapsedMs: number;
  /** Time spent waiting for an endpoint or a connection. */
  readonly waitedMs: number;
  /** The attempts, in order. Empty if the call was never sent. */
  readonly attempts: readonly AttemptRecord[];
  /** Waits, hedges and the like, in order. Usually empty. */
  readonly decisions: readonly CallDecision[];
}
