import type { Code } from "./code.ts";
import type { Handled } from "./rpc-error.ts";

/** One attempt of a call, sent to one endpoint. */
export interface AttemptRecord {
  /** Number of the attempt, from 1. */
  readonly attempt: number;
  /** The endpoint's address: `host:port`. */
  readonly endpoint: string;
  /** The endpoint's routing tag. Absent if it is untagged, as after a tagged call's fallback. */
  readonly tag?: string | undefined;
  /** Why the endpoint was picked: the policy's name, `"elsewhere"` (transparent retry), `"retry"`, `"hedge"`, … */
  readonly reason: string;
  /** Milliseconds from the start of the call to this attempt. */
  readonly startedAtMs: number;
  /** How long this attempt took. */
  readonly elapsedMs: number;
  /** The status code; absent if the attempt succeeded. */
  readonly code?: Code | undefined;
  readonly message?: string | undefined;
  readonly handled?: Handled | undefined;
}

/**
 * Why a call was not retried. `tree spent`: the call has reached `retry.maxAttempts`, or used the retries that it shares
 * with its parent and nested calls. `budget spent`: the service's `retry.budget` is exhausted.
 */
export type NoRetryReason = "retries off" | "tree spent" | "budget spent" | "deadline";

/** Something that happened to a call besides its attempts. `atMs` counts from the start of the call. */
export type CallDecision =
  /** The call waits before a retry. `asked` is true if the delay is the server's pushback. */
  | { readonly type: "backoff"; readonly atMs: number; readonly delayMs: number; readonly asked: boolean }
  /** The call was retryable, but was not retried. */
  | { readonly type: "no retry"; readonly atMs: number; readonly why: NoRetryReason }
  /** The call was slow, and was also sent to another endpoint. */
  | { readonly type: "hedge"; readonly atMs: number }
  | { readonly type: "no hedge"; readonly atMs: number; readonly why: NoRetryReason }
  /** A hedged attempt at this endpoint was cancelled, because another attempt was answered first. */
  | { readonly type: "hedge lost"; readonly atMs: number; readonly endpoint: string }
  /** The call's failure opened the circuit breaker of this endpoint. */
  | { readonly type: "breaker opened"; readonly atMs: number; readonly endpoint: string }
  /** The call waited for the client's concurrency limit. */
  | { readonly type: "queued"; readonly atMs: number; readonly waitedMs: number };

/** The history of a call. Every error has it as `record`, and `onEnd` gets it for successes too. */
export interface CallRecord {
  readonly service: string;
  readonly method: string;
  /** The client's target: an address, a list of them, or the name of the service. */
  readonly target: string;
  /** The call's routing tag, if it has one. */
  readonly tag?: string | undefined;
  readonly elapsedMs: number;
  /** Time spent waiting for an endpoint or a connection. */
  readonly waitedMs: number;
  /** The attempts, in order. Empty if the call was never sent. */
  readonly attempts: readonly AttemptRecord[];
  /** The client's backoff, retry, hedging and queueing decisions for the call, in order. Usually empty. */
  readonly decisions: readonly CallDecision[];
}
