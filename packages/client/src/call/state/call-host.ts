import type { Result } from "@pipit/balancer";
import type { Clock, Interceptor, Method, RpcError } from "@pipit/core";
import type { DeadlineWheel, Observers } from "@pipit/core/internal";
import type { Route, RoutePick } from "../../endpoints/route.ts";
import type { WaitLimit } from "../../endpoints/wait-limit.ts";
import type { StallMeter } from "../../time/stall-meter.ts";
import type { TurnClock } from "../../time/turn-clock.ts";
import type { AddCredentials } from "../../policies/credentials.ts";
import type { ResolvedRetry } from "../../policies/retry-options.ts";

/** Counters of a client since its creation. */
export interface ClientCounts {
  started: number;
  succeeded: number;
  failed: number;
  retries: number;
  hedges: number;
}

/** A call that the client cancels when it closes. */
export interface Cancellable {
  cancel(reason: RpcError): void;
}

/** The parts of a client that its calls use. */
export interface CallHost {
  /** Name of the protocol, such as `grpc`. */
  readonly protocol: string;
  /** Returns a method's full name in the client's protocol, if that differs from its name in the contract. */
  wireName(method: Method): string | undefined;
  /** Whether the protocol can carry this metadata entry. */
  canSendMetadata(name: string, value: string): boolean;
  readonly clock: Clock;
  readonly turn: TurnClock;
  readonly stalls: StallMeter;
  readonly wheel: DeadlineWheel;
  readonly waiting: WaitLimit;
  readonly credentials: AddCredentials | undefined;
  readonly interceptors: readonly Interceptor[];
  readonly observers: Observers;
  readonly counts: ClientCounts;
  readonly pausedCalls: Set<Cancellable>;
  readonly awaitingCredentials: Set<Cancellable>;
  /** Open calls without a deadline. Tracked here because the deadline timer wheel does not hold them. */
  readonly endless: Set<Cancellable>;
  readonly closed: boolean;
  inFlight: number;
  createKey(): string;
  /** Encodes a request ahead of sending, in the transport's format. @throws RpcError if encoding fails */
  encodeRequest(method: Method, request: unknown): Uint8Array;
  retryDelayMs(retry: number, options: ResolvedRetry, retryAfterMs: number | undefined): number;
  settlePick(route: Route, pick: RoutePick, result: Result, nowMs: number, elapsedMs: number | undefined): boolean;
  callEnded(error: RpcError | undefined, isLast: boolean): void;
}
