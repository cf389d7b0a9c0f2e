import type { Clock, Interceptor, RpcError } from "@pipit/core";
import type { DeadlineWheel } from "@pipit/core/internal";
import type { Call } from "./call.ts";

/** The parts of a server that its calls use. */
export interface CallHost {
  readonly clock: Clock;
  readonly wheel: DeadlineWheel;
  readonly interceptors: readonly Interceptor[];
  /** `once` and one-way calls that outlive their connection. Tracked so shutdown finds those without a deadline. */
  readonly outlived: Set<Call>;
  /** Whether the server accepts calls. False once it drains or closes. */
  readonly accepting: boolean;
  /** How long a pending hook, such as `identify`, keeps its call's concurrency slot after the call ends, in ms. */
  readonly hookGraceMs: number;
  createId(): string;
  countDeadline(): void;
  /** Records that a call was cancelled or timed out. */
  countCancel(call: Call): void;
  /** Converts a value thrown by a handler to the caller's error. Reports unexpected errors to `onError`. */
  judge(call: Call, thrown: unknown): RpcError;
  reportError(call: Call, error: unknown, id: string): void;
  /** Completes a call whose handler has ended, and frees its concurrency slot. */
  release(call: Call): void;
  /** Frees the concurrency slot of a call that is still running. {@link release} must still follow. */
  releaseSlot(call: Call): void;
}
