import type { Clock, Interceptor, RpcError } from "@pipit/core";
import type { DeadlineWheel } from "@pipit/core/internal";
import type { Call } from "./call.ts";

/** The server, as its calls see it. */
export interface CallHost {
  readonly clock: Clock;
  readonly wheel: DeadlineWheel;
  readonly interceptors: readonly Interceptor[];
  /** `once` and one-way calls that still run though their connection is closed. Kept here since those without a deadline are not in the wheel. */
  readonly outlived: Set<Call>;
  /** Whether the server takes calls; not once it drains or closes. */
  readonly accepting: boolean;
  /** How long a pending hook keeps its concurrency slot after its call has ended, in milliseconds. */
  readonly hookGraceMs: number;
  createId(): string;
  countDeadline(): void;
  /** The error that the caller gets for what a handler threw. Reports unexpected errors to `onError`. */
  judge(call: Call, thrown: unknown): RpcError;
  reportError(call: Call, error: unknown, id: string): void;
  /** The handler has ended: lets another call run in its place. */
  release(call: Call): void;
  /** Frees the concurrency slot of a call that goes on. {@link release} must still follow. */
  releaseSlot(call: Call): void;
}
