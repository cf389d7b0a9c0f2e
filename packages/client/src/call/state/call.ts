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
import type { RoutePick } from "../../endpoints/route.ts";
import type { WaitPlace } from "../../endpoints/waiters.ts";
import type { SignalListener } from "../../support/signal-hub.ts";
import type { Turn } from "../../time/turn-clock.ts";
import type { WheelTimer } from "../../time/wheel-timer.ts";
import type { Attempt } from "./attempt.ts";
import type { CallHost } from "./call-host.ts";
import type { CallLog } from "./call-log.ts";
import type { CallPlan } from "./call-plan.ts";
import type { InputPump } from "./input-pump.ts";

/** State of a {@link Call}. */
export type CallState = "new" | "waiting" | "backoff" | "sent" | "over";

/**
 * One call, as the functions beside its state machine (`client-call.ts`) see it: what they may read and set, and the steps that they may ask
 * for. They import this file, and never the machine.
 */
export interface Call extends OutgoingCall, WheelEntry, CallDependent, SignalListener {
  readonly core: CallHost;
  readonly plan: CallPlan;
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

/** What decides about further attempts, once one has failed. */
export interface OpenRetry {
  after(failure: CallFailure): void;
  afterSilence(failure: CallFailure): void;
  stop(): void;
}

/** The call as its observers see it. */
export interface Watch {
  readonly traceparent: string | undefined;
  /** @param call the sending that ended last, if there were two */
  end(call: Call, error: RpcError | undefined): void;
}

/** The wait of a call that cannot be sent yet: for an endpoint, a connection or its credentials. */
export interface Wait {
  readonly place: Pick<WaitPlace, "awaited" | "obstacle">;
  /** The error if it waits in vain. Default: that its time was over. */
  readonly failure?: RpcError | undefined;
  /** Ends the wait. */
  stop(): void;
}

/**
 * Fields that few calls need: those that stream, wait, are retried or fail, or have metadata or observers. Made when first needed, since
 * a field of `ClientCall` costs every call 8 bytes and 1.5 ns even if it is never used.
 */
export class RareState {
  /** The async context in which the call was made, if functions of the caller must run there: see `call-scope.ts`. */
  scope: AsyncScope | undefined = undefined;
  /** The encoded request, if it had to be kept for a later attempt. */
  requestBytes: Uint8Array | undefined = undefined;
  /** The metadata to send: the caller's, and the credentials of this attempt. */
  metadata: Metadata | undefined = undefined;
  /** The caller's metadata alone. */
  ownMetadata: Metadata | undefined = undefined;
  idempotencyKey: string | undefined = undefined;
  /** As the caller gave it; if undefined, the parent call's applies. */
  criticality: 0 | 1 | 2 | undefined = undefined;
  /** What came before the first reply, and with which attempt. */
  replyMetadata: { readonly metadata: Metadata; readonly attempt: Attempt | undefined } | undefined = undefined;
  replyTrailers: Metadata | undefined = undefined;
  log: CallLog | undefined = undefined;

  // Streams.

  /** Where reply items go. */
  items: ItemStream<unknown> | undefined = undefined;
  input: InputPump | undefined = undefined;
  inputEnded = false;
  /** The attempt that a server has accepted. Before that nothing is taken from `input`, so that the call can still go elsewhere. */
  accepted: Attempt | undefined = undefined;
  itemSeen = false;
  /** Whether the call is a stream for which nobody gave a deadline: then `timer` bounds its silent parts. */
  watchesSilence = false;
  timer: WheelTimer | undefined = undefined;

  // Routing and timing.

  /** Endpoints to avoid: the rival's. */
  avoid: ReadonlySet<string> | undefined = undefined;
  /** Id of the one endpoint to use. */
  only: string | undefined = undefined;
  /** Why the latest endpoint was picked, for the call's record; undefined if it was simply the balancer's choice. */
  reason: string | undefined = undefined;
  /** The same for first attempts. */
  firstReason: string | undefined = undefined;
  /** Set while the call waits for an endpoint, a connection or its credentials. */
  wait: Wait | undefined = undefined;
  /** Made when an attempt has failed. */
  retry: OpenRetry | undefined = undefined;
  /** How long the call waited for the concurrency limit before it began, in milliseconds. */
  queuedMs = 0;
  /** Whether the deadline was moved, once, because the call began late in a long turn ({@link Turn.lateMs}). */
  extended = false;

  // Hedging.

  /** Called with the failure in place of rejecting the caller's promise. */
  onFailed: ((error: RpcError) => void) | undefined = undefined;

  /** The other object of a hedged call (see `call-rival.ts`). */
  rival: Call | undefined = undefined;
  /** Whether the rival was answered first. */
  lost = false;
}
