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
import type { CallDependent, CallEnvironment, ItemStream, WheelEntry } from "@pipit/core/internal";
import type { CallHost } from "./call-host.ts";
import type { ClaimedCall } from "./claimed-call.ts";
import type { HandlerEntry } from "./handler-table.ts";

/** One call on the server, as helper functions see it. Separate from `ServerCall` to avoid an import cycle. */
export interface Call extends Context, CallContext, IncomingHandler, WheelEntry {
  readonly core: CallHost;
  readonly incoming: IncomingCall;
  readonly entry: HandlerEntry;
  /** The call's async context. Once the handler starts, it includes the stores that interceptors have set. */
  scope: AsyncScope;
  /** Set if the application passed the call in. `Locals.get` reads it from a handler's context. */
  readonly environment: CallEnvironment | undefined;
  /** Whether the caller still awaits the call's result. */
  readonly open: boolean;
  /** Why the call was cancelled; undefined if it was not. */
  readonly cancelled: RpcError | undefined;
  /** The status code if the call has failed, or else undefined. */
  readonly failedWith: Code | undefined;
  /** The per-call hooks that the server's observer returned. */
  observed: ServerCallWatch | undefined;
  /** The request metadata, or the replacement that an interceptor passed on. */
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
  /** When the call arrived. Set only if the call is timed, for diagnostics or overload detection. */
  readonly arrivedAtMs: number | undefined;
  /** Whether the call already gave up its concurrency slot while waiting for a user hook. Prevents a second release. */
  releasedEarly: boolean;
  /** Sets the callback for when the call ends for its caller. Replaces the previous callback. */
  set whenEnded(callback: (() => void) | undefined);
  /** Sets the callback for when flow control allows more reply items. */
  set wake(callback: () => void);

  /** Whether the call waits for nested calls, or for other work that would be cancelled with it. */
  readonly hasDependents: boolean;

  // Steps.

  addDependent(dependent: CallDependent): void;
  removeDependent(dependent: CallDependent): void;
  /** Runs a function of the handler, such as the next step of its generator, in the handler's async context. */
  run<T>(fn: () => T): T;
  /** Records the result of `identify`. */
  setUser(user: unknown, id: string): void;
  /** Starts delivering events to the call: cancellation by the caller, deadline expiry and streamed requests. */
  watch(): void;
  /** Sends the response headers, once, if the handler has set any. @throws RpcError if they are too large */
  sendHeaders(): void;
  /** Ends the call with a single reply. @throws RpcError if encoding fails; the call then stays open */
  reply(message: unknown): void;
  /** Ends a stream of replies. */
  end(): void;
  fail(error: RpcError): void;
  /** Rejects the call before any interceptor or handler has seen it. */
  refuse(error: RpcError): void;
  /** Cancels the call: notifies the caller, aborts the handler's signal, and cancels nested calls. */
  cancel(reason: RpcError): void;
  /** Records that the call's handler has finished, or that the call ended without running a handler. */
  onHandlerEnd(): void;
}
