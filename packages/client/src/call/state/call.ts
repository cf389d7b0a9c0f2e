import type { Result } from "@pipit/balancer";
import type {
  AsyncScope,
  CallContext,
  CallFailure,
  CallOptions,
  ClientConnection,
  Metadata,
  OutgoingCall,
  RpcError,
} from "@pipit/core";
import type { CallDependent, ItemStream, WheelEntry } from "@pipit/core/internal";
import type { Route, RoutePick } from "../../endpoints/route.ts";
import type { WaitQueue } from "../../endpoints/waiters.ts";
import type { SignalListener } from "../../support/signal-hub.ts";
import type { Turn } from "../../time/turn-clock.ts";
import type { WheelTimer } from "../../time/wheel-timer.ts";
import type { Attempt } from "./attempt.ts";
import type { CallHost } from "./call-host.ts";
import type { CallLog } from "../call-log.ts";
import type { CallPlan } from "../call-plan.ts";
import type { InputPump } from "../input-pump.ts";

/** State of a {@link Call}. */
export type CallState = "new" | "waiting" | "backoff" | "sent" | "over";

/** The interface of `ClientCall` for its helper functions, which import this file to avoid an import cycle. */
export interface Call extends OutgoingCall, WheelEntry, CallDependent, SignalListener {
  readonly core: CallHost;
  readonly plan: CallPlan;
  /** The group of endpoints that the call uses now. */
  readonly route: Route;
  readonly options: CallOptions | undefined;
  readonly over: boolean;
  readonly startedMs: number;
  deadlineMs: number;
  attempt: number;
  started: Turn;
  state: CallState;
  latest: Attempt | undefined;
  retries: number;
  parent: CallContext | undefined;
  watched: Watch | undefined;
  readonly rare: RareState | undefined;
  useRare(): RareState;
  useStream(): StreamState;
  useRouting(): RoutingState;
  useHedge(): HedgeState;

  // Steps.
  routeFirst(): void;
  sendTo(pick: RoutePick | undefined, failed?: RpcError): void;
  sendToPick(): void;
  sendOn(connection: ClientConnection): void;
  afterFailure(failure: CallFailure): void;
  abandon(result: Result): void;
  expire(text: string): void;
  cancel(error: RpcError): void;
  fail(error: RpcError, when?: "in order" | "at once"): void;
  finish(error: RpcError | undefined): void;
}

/** The retry handler of one call: decides about further attempts after a failure or a stalled connection. */
export interface OpenRetry {
  after(failure: CallFailure): void;
  afterStall(failure: CallFailure): void;
  stop(): void;
}

/** A call's handle for tracing and metrics: holds the trace context to send, and reports the end to the observer. */
export interface Watch {
  readonly traceparent: string | undefined;
  /** Notifies the observer that the call has ended. @param call for a hedged call, the attempt that ended last */
  end(call: Call, error: RpcError | undefined): void;
}

/** The wait of a call that cannot be sent yet: for an endpoint, a connection or its credentials. */
export interface Wait {
  readonly place: Pick<WaitQueue, "awaited" | "unavailableError">;
  /** The error that the call fails with if its deadline passes during this wait. Default: `deadline_exceeded`. */
  readonly failure?: RpcError | undefined;
  /** Stops the call's wait for an endpoint, a connection or credentials. */
  stop(): void;
}

/**
 * Fields needed only by calls that stream, wait, retry, fail, or have metadata or observers. Allocated on demand, since
 * each field of `ClientCall` costs every call 8 bytes and 1.5 ns.
 */
export class RareState {
  /** The caller's async context, kept so that user callbacks see the caller's `AsyncLocalStorage` stores. */
  scope: AsyncScope | undefined = undefined;
  /** The encoded request, if it had to be kept for a later attempt. */
  requestBytes: Uint8Array | undefined = undefined;
  /** The metadata to send: the caller's, and the credentials of this attempt. */
  metadata: Metadata | undefined = undefined;
  /** The call's request metadata without credentials, which are added anew for each attempt. */
  ownMetadata: Metadata | undefined = undefined;
  idempotencyKey: string | undefined = undefined;
  /** The `criticality` option. If undefined, the parent call's applies. */
  criticality: 0 | 1 | 2 | undefined = undefined;
  /** The response headers, and the attempt that received them. */
  replyMetadata: { readonly metadata: Metadata; readonly attempt: Attempt | undefined } | undefined = undefined;
  replyTrailers: Metadata | undefined = undefined;
  log: CallLog | undefined = undefined;

  /** The call's current wait for an endpoint, a connection or credentials. Undefined while it is not waiting. */
  wait: Wait | undefined = undefined;
  /** The object that decides on and schedules this call's retries. Created when the first attempt fails. */
  retry: OpenRetry | undefined = undefined;
  /** How long the call waited for the concurrency limit before it began, in milliseconds. */
  queuedMs = 0;
  /** Whether the call's deadline was already extended, once, to make up for an outdated cached start time. */
  extended = false;
  stream: StreamState | undefined = undefined;
  routing: RoutingState | undefined = undefined;
  hedge: HedgeState | undefined = undefined;
}

/** State of a call with a request or reply stream. */
export class StreamState {
  /** Queue of streamed replies. */
  items: ItemStream<unknown> | undefined = undefined;
  input: InputPump | undefined = undefined;
  inputEnded = false;
  /** The attempt whose stream a server accepted. No request is read from the caller before, so retries stay safe. */
  accepted: Attempt | undefined = undefined;
  /** The encoded requests of a refused attempt, until a server accepts another attempt. */
  sentRequests: readonly Uint8Array[] | undefined = undefined;
  itemSeen = false;
  /** Whether this streaming call has no deadline, so its timeout applies only while it waits for the server. */
  hasStreamTimeout = false;
  timer: WheelTimer | undefined = undefined;
}

/** State of a call whose endpoint is not simply the balancer's pick: it is tagged, pinned, retried or hedged. */
export class RoutingState {
  /** The routing tag: the `tag` option, or else the parent call's. */
  tag: string | undefined = undefined;
  /** The group of endpoints that the call uses. Default: the untagged endpoints. */
  route: Route | undefined = undefined;
  /** Id of the endpoint that the call is pinned to. */
  only: string | undefined = undefined;
  /** Ids of the endpoints that a hedged attempt should avoid, because the original attempt went there. */
  avoid: ReadonlySet<string> | undefined = undefined;
  /** Why the latest attempt went to its endpoint, for the call's history. Undefined for a normal balancer pick. */
  reason: string | undefined = undefined;
  /** Why the first attempt went to its endpoint, for the call's history: `chosen` (as by `broadcast`) or `hedge`. */
  firstReason: string | undefined = undefined;
}

/** State of a call that is or may be hedged. */
export class HedgeState {
  /** The other attempt of a hedged call (see `call-hedge.ts`). */
  sibling: Call | undefined = undefined;
  /** Whether the other attempt of this hedged call got its response first. */
  lost = false;
  /** Callback that receives a hedged call's error, instead of the caller's promise being rejected directly. */
  onFailed: ((error: RpcError) => void) | undefined = undefined;
}
