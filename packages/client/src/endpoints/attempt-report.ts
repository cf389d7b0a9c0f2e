import type { Result } from "@pipit/balancer";

/** How an attempt ended, as the circuit breaker and the trials of ejected endpoints see it. */
export interface AttemptReport {
  /** The id of the attempt's endpoint. */
  readonly id: string;
  readonly result: Result;
  /** Whether the result is `failed`, or the server responded with an error that shows a fault, such as `unknown`. */
  readonly isFault: boolean;
  readonly sentAtMs: number;
  readonly nowMs: number;
  /** The call's deadline. Infinity if it has none, or if the duration is no latency, as that of a stream. */
  readonly deadlineMs: number;
}

/** Whether an attempt took at most half of the time that it had. */
export function isPrompt({ sentAtMs, nowMs, deadlineMs }: AttemptReport): boolean {
  return nowMs - sentAtMs <= deadlineMs - nowMs;
}
