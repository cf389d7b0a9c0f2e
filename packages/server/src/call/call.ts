import type {
  AsyncScope,
  CallContext,
  Code,
  Context,
  IncomingCall,
  IncomingHandler,
  Metadata,
  RpcError,
  ServerCallWatch,
} from "@pipit/core";
import type { CallDependent, ItemStream, WheelEntry } from "@pipit/core/internal";
import type { CallHost } from "./call-host.ts";
import type { ClaimedCall } from "./claimed-call.ts";
import type { HandlerEntry } from "./handler-table.ts";

/**
 * One call, as the functions beside its state (`server-call.ts`) see it: what they may read and set, and the steps that they may ask for. They import
 * this file, and never the class.
 */
export interface Call extends Context, CallContext, IncomingHandler, WheelEntry {
  readonly core: CallHost;
  readonly incoming: IncomingCall;
  readonly entry: HandlerEntry;
  /** The async context of the call, and, once there is a handler, of the handler: with what interceptors have stored there. */
  scope: AsyncScope;
  /** Whether the call has not ended for its caller. */
  readonly open: boolean;
  /** Why the call was cancelled; undefined if it was not. */
  readonly cancelled: RpcError | undefined;
  /** Code of the error that it ended with; undefined if it has not failed. */
  readonly failedWith: Code | undefined;
  /** What the server's observer wants to know of this call. */
  observed: ServerCallWatch | undefined;
  /** Those of the request, or what an interceptor has passed on in their place. */
  get metadata(): Metadata;
  set metadata(metadata: Metadata);
  /** The id of {@link Context.user}, as it was when `identify` returned. */
  readonly userId: string | undefined;
  /** Whether the call counts towards `maxConcurrentCalls`, once it is admitted. */
  holdsSlot: boolean;
  /** The stream of requests, for methods that have one. */
  readonly requests: ItemStream<unknown> | undefined;
  /** The claim of a `once` call on its key in the reply store. */
  get claimed(): ClaimedCall | undefined;
  set claimed(claimed: ClaimedCall);
  /** When the call arrived; undefined if nothing had subscribed to its end by then. */
  readonly arrivedAtMs: number | undefined;
  /** Whether the concurrency slot was released while a hook was still pending. Later releases do nothing. */
  releasedEarly: boolean;
  /** The one function that is called when the call has ended for its caller. */
  set whenEnded(callback: (() => void) | undefined);
  /** The one function that is called whenever there is room for more reply items. */
  set wake(callback: () => void);

  // Steps.

  addDependent(dependent: CallDependent): void;
  removeDependent(dependent: CallDependent): void;
  /** Runs a function of the handler, such as the next step of its generator, in the handler's async context. */
  run<T>(fn: () => T): T;
  /** Records the result of `identify`. */
  setUser(user: unknown, id: string): void;
  /** From now on the call gets its events: cancellation, deadline, request items. */
  watch(): void;
  /** Sends the reply metadata, once, if the handler has set any. @throws RpcError when they are too long */
  sendMetadata(): void;
  /** Ends with the one reply. @throws RpcError when it does not encode; the call is still open */
  reply(message: unknown): void;
  /** Ends a stream of replies. */
  end(): void;
  fail(error: RpcError): void;
  /** Refuses the call before any interceptor or handler saw it. */
  refuse(error: RpcError): void;
  /** Cancels the call: tells the caller, fires the handler's signal, and cancels nested calls. */
  cancel(reason: RpcError): void;
  /** The handler has ended, if there was one. */
  onHandlerEnd(): void;
}
