import {
  type AsyncScope,
  type Code,
  type Context,
  type DeclaredErrorOptions,
  type IncomingCall,
  Metadata,
  type Method,
  type Peer,
  RpcError,
  type ServerCallWatch,
} from "@pipit/core";
import {
  type CallDependent,
  type CallEnvironment,
  isSealed,
  ItemStream,
  parseTag,
  type RetryPurse,
  runInContext,
  seal,
  untraced,
  type WheelEntry,
  type WheelSlot,
} from "@pipit/core/internal";
import { errorToSend } from "./validate-reply.ts";
import type { Call } from "./call.ts";
import type { CallHost } from "./call-host.ts";
import { unsendable } from "./handler-error.ts";
import type { HandlerEntry } from "./handler-table.ts";
import { CancelState, ContextState, RunState } from "./call-state.ts";
import type { ClaimedCall } from "./claimed-call.ts";
import { checkedSize, sendBeforeError, trailersWith } from "./response-metadata.ts";
import { endObserving } from "./observe-call.ts";

/**
 * A cancellation within this many milliseconds of the deadline counts as the deadline. The caller's timer started
 * earlier by the network delay, so the two would otherwise race.
 */
const deadlineSlackMs = 10;

/**
 * One call on the server, which is also its handler's {@link Context}. The abort signal, metadata, trailers and retry
 * budget are created on first access.
 */
export class ServerCall implements Call {
  readonly core: CallHost;
  readonly incoming: IncomingCall;
  readonly entry: HandlerEntry;
  scope: AsyncScope;
  failedWith: Code | undefined = undefined;
  observed: ServerCallWatch | undefined = undefined;
  wheelSlot: WheelSlot | undefined = undefined;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  #ended = false;
  #context: ContextState | undefined = undefined;
  #cancel: CancelState | undefined = undefined;
  #run: RunState | undefined = undefined;

  constructor(core: CallHost, incoming: IncomingCall, entry: HandlerEntry, scope: AsyncScope) {
    this.core = core;
    this.scope = scope;
    this.incoming = incoming;
    this.entry = entry;
  }

  // For the handler: `Context`.

  get method(): Method {
    return this.entry.method;
  }

  get deadlineMs(): number {
    return this.incoming.deadlineMs;
  }

  // The context's functions are getters, so that a handler can destructure them: `({ id }, { error })`.

  get remainingMs(): Context["remainingMs"] {
    return () => {
      const { deadlineMs } = this.incoming;
      if (deadlineMs === Number.POSITIVE_INFINITY) return deadlineMs;
      return Math.max(0, deadlineMs - this.core.clock.now());
    };
  }

  get signal(): AbortSignal {
    const state = this.#useCancel();
    if (state.controller === undefined) {
      state.controller = new AbortController();
      if (state.reason !== undefined) state.controller.abort(state.reason);
    }
    return state.controller.signal;
  }

  get transaction(): unknown {
    return this.claimed?.transaction;
  }

  get metadata(): Metadata {
    return (this.#useContext().metadata ??= this.incoming.metadata ?? new Metadata());
  }

  set metadata(metadata: Metadata) {
    this.#useContext().metadata = metadata;
  }

  get hasMetadata(): boolean {
    return this.incoming.metadata !== undefined;
  }

  get replyMetadata(): Metadata {
    return (this.#useContext().replyMetadata ??= new Metadata());
  }

  get sendMetadata(): Context["sendMetadata"] {
    return (metadata) => {
      this.replyMetadata.setAll(metadata);
      try {
        if (!this.#ended) this.sendHeaders(true);
      } catch (thrown) {
        // The transport's error says `handled: "no"`, which would tell the caller that the handler never ran.
        const error = RpcError.from(thrown);
        throw RpcError.with(error, error.message, { handled: "yes" });
      }
    };
  }

  get trailers(): Metadata {
    return (this.#useContext().trailers ??= new Metadata());
  }

  get peer(): Peer {
    const state = this.#useContext();
    if (state.peer === undefined) {
      const { peer, identity } = this.incoming;
      state.peer = { address: peer.address, secure: peer.secure || peer.local, identity };
    }
    return state.peer;
  }

  get user(): unknown {
    return this.#context?.user;
  }

  get protocol(): string {
    return this.incoming.protocol ?? "pipit";
  }

  get wireName(): string | undefined {
    return this.incoming.wireName;
  }

  get userAgent(): string | undefined {
    return this.incoming.userAgent;
  }

  get authority(): string | undefined {
    return this.incoming.authority;
  }

  get attempt(): number {
    return this.incoming.attempt;
  }

  get idempotencyKey(): string | undefined {
    return this.incoming.idempotencyKey;
  }

  get traceparent(): string | undefined {
    return this.incoming.traceparent;
  }

  get tracestate(): string | undefined {
    return this.traceparent === undefined ? undefined : this.incoming.metadata?.text("tracestate");
  }

  get tag(): string | undefined {
    return parseTag(this.incoming.tag);
  }

  get criticality(): 0 | 1 | 2 {
    return this.incoming.criticality;
  }

  get retries(): RetryPurse {
    return (this.#useContext().retries ??= { left: this.#ended ? 0 : this.incoming.retriesLent });
  }

  get error(): Context["error"] {
    return (name: string, data: unknown, options?: DeclaredErrorOptions) =>
      declaredError(this.method, name, data, options);
  }

  addDependent(dependent: CallDependent): void {
    const state = this.#useCancel();
    if (state.reason !== undefined) {
      dependent.onParentCancelled(state.reason);
      return;
    }
    state.dependents ??= new Set();
    state.dependents.add(dependent);
  }

  removeDependent(dependent: CallDependent): void {
    this.#cancel?.dependents?.delete(dependent);
  }

  // For the server.

  get hasDependents(): boolean {
    return (this.#cancel?.dependents?.size ?? 0) > 0;
  }

  get open(): boolean {
    return !this.#ended;
  }

  /** Whether the call is over (if cancelled, its handler too). Calls started afterwards do not inherit its deadline. */
  get ended(): boolean {
    return this.#ended && (this.#cancel?.reason === undefined || this.#cancel.handlerEnded);
  }

  run<T>(fn: () => T): T {
    return this.scope.runInAsyncScope(runInContext, undefined, this, fn) as T;
  }

  onHandlerEnd(): void {
    if (this.#cancel?.reason !== undefined) this.#cancel.handlerEnded = true;
  }

  get userId(): string | undefined {
    return this.#context?.userId;
  }

  setUser(user: unknown, id: string): void {
    const state = this.#useContext();
    state.user = user;
    state.userId = id;
  }

  get environment(): CallEnvironment | undefined {
    return this.#run?.environment;
  }

  set environment(environment: CallEnvironment) {
    this.#useRun().environment = environment;
  }

  get holdsSlot(): boolean {
    return this.#run?.holdsSlot !== false;
  }

  set holdsSlot(holdsSlot: boolean) {
    this.#useRun().holdsSlot = holdsSlot;
  }

  get cancelled(): RpcError | undefined {
    return this.#cancel?.reason;
  }

  get requests(): ItemStream<unknown> | undefined {
    return this.#run?.requests;
  }

  get claimed(): ClaimedCall | undefined {
    return this.#run?.claimed;
  }

  set claimed(claimed: ClaimedCall) {
    this.#useRun().claimed = claimed;
  }

  get arrivedAtMs(): number | undefined {
    return this.#run?.arrivedAtMs;
  }

  set arrivedAtMs(timeMs: number) {
    this.#useRun().arrivedAtMs = timeMs;
  }

  get releasedEarly(): boolean {
    return this.#run?.releasedEarly === true;
  }

  set releasedEarly(isReleased: boolean) {
    this.#useRun().releasedEarly = isReleased;
  }

  set whenEnded(callback: (() => void) | undefined) {
    this.#useRun().whenEnded = callback;
  }

  set wake(callback: () => void) {
    this.#useRun().wake = callback;
  }

  watch(): void {
    if (this.#ended) return;
    this.incoming.handler = this;
    this.core.wheel.add(this);
  }

  /** Creates and returns the stream from which the handler reads the call's incoming request messages. */
  openRequests(): ItemStream<unknown> {
    const { incoming } = this;
    const requests = new ItemStream<unknown>({
      onWanted: () => incoming.demand?.(),
      onConsumed: (bytes) => incoming.release(bytes),
      onLeft: () => undefined,
    });
    this.#useRun().requests = requests;
    return requests;
  }

  sendHeaders(evenIfEmpty = false): void {
    const metadata = this.#context?.replyMetadata;
    if (metadata === undefined || isSealed(metadata)) return;
    if (metadata.size > 0 || evenIfEmpty)
      this.incoming.sendMetadata(checkedSize("Reply metadata", metadata, this.incoming));
    seal(metadata);
  }

  reply(message: unknown): void {
    if (this.#ended) return;
    if (this.#context === undefined) this.incoming.reply(message, undefined, this.incoming.retriesLent);
    else this.#replyWithMetadata(message);
    this.#finish();
  }

  #replyWithMetadata(message: unknown): void {
    this.sendHeaders();
    this.incoming.reply(message, this.#sentTrailers(), this.#retriesLeft());
  }

  end(): void {
    if (this.#ended) return;
    this.sendHeaders();
    this.incoming.end(this.#sentTrailers(), this.#retriesLeft());
    this.#finish();
  }

  fail(error: RpcError): void {
    if (this.#ended) return;
    if (this.#context !== undefined) sendBeforeError(this.#context.replyMetadata, this.incoming);
    try {
      const trailers = trailersWith(error, this.#context?.trailers, this.incoming);
      this.incoming.fail(errorToSend(this, error), trailers, this.#retriesLeft());
    } catch (thrown) {
      return this.fail(this.core.judge(this, unsendable(error, thrown)));
    }
    this.failedWith = error.code;
    this.#finish();
  }

  refuse(error: RpcError): void {
    if (this.#ended) return;
    this.failedWith = error.code;
    this.incoming.refuse(error);
    this.#finish();
  }

  cancel(reason: RpcError, code: Code = reason.code): void {
    if (this.#ended) return;
    const state = this.#useCancel();
    state.reason = reason;
    this.core.countCancel(this);
    this.fail(reason);
    this.failedWith = code;
    if (this.observed !== undefined) endObserving(this);
    const { controller } = state;
    if (controller !== undefined) this.run(() => controller.abort(reason));
    this.#run?.requests?.abort(reason);
    const { dependents } = state;
    state.dependents = undefined;
    if (dependents !== undefined) for (const dependent of dependents) dependent.onParentCancelled(reason);
    this.#run?.wake?.();
  }

  #useContext(): ContextState {
    return (this.#context ??= new ContextState());
  }

  #useCancel(): CancelState {
    return (this.#cancel ??= new CancelState());
  }

  #useRun(): RunState {
    return (this.#run ??= new RunState());
  }

  /** Lets the handler run on after the caller disconnects, until the call's deadline or the server's shutdown. */
  #outlive(): void {
    if (this.#ended) return;
    this.#useRun().outlived = true;
    this.core.outlived.add(this);
  }

  #retriesLeft(): number {
    return this.#context?.retries?.left ?? this.incoming.retriesLent;
  }

  #finish(): void {
    this.#ended = true;
    if (this.wheelSlot !== undefined) this.core.wheel.remove(this);
    const run = this.#run;
    if (run?.outlived === true) this.core.outlived.delete(this);
    run?.whenEnded?.();
    // A loop over the requests may outlive the handler. After a cancellation, that loop gets the reason instead.
    if (this.cancelled === undefined) run?.requests?.close();
    // The unused retry budget was returned to the caller, so the handler must not use it any more.
    if (this.#context?.retries !== undefined) this.#context.retries.left = 0;
  }

  /** The trailers to send; undefined if there are none. @throws RpcError when they are too long */
  #sentTrailers(): Metadata | undefined {
    const trailers = this.#context?.trailers;
    return trailers === undefined || trailers.size === 0 ? undefined : checkedSize("Trailers", trailers, this.incoming);
  }

  // Events from the connection and the deadline wheel.

  onItem(item: unknown, bytes: number): void {
    this.#run?.requests?.push(item, bytes);
  }

  onInputEnd(): void {
    this.#run?.requests?.close();
  }

  onWritable(): void {
    this.#run?.wake?.();
  }

  onCancel(reason: RpcError): void {
    // A lost connection does not stop a `once` handler, whose reply is stored for the retry, or a one-way handler,
    // whose caller does not wait. For other calls it is a cancellation and not a server failure, unless the server is
    // closing.
    const { idempotency, kind } = this.method;
    if ((idempotency === "once" || kind === "oneway") && reason.code !== "cancelled") this.#outlive();
    else if (reason.code === "cancelled" && this.remainingMs() < deadlineSlackMs) this.onDeadline();
    else this.cancel(reason, reason.code === "unavailable" && this.core.accepting ? "cancelled" : reason.code);
  }

  onDeadline(): void {
    this.core.countDeadline();
    this.cancel(untraced(() => new RpcError("deadline_exceeded", "The deadline passed while the handler ran")));
  }
}

function declaredError(method: Method, name: string, data: unknown, options: DeclaredErrorOptions = {}): RpcError {
  if (!Object.hasOwn(method.errors, name)) {
    const known = Object.keys(method.errors).join(", ") || "none";
    throw new TypeError(`Error "${name}" is not declared by ${method.service}/${method.name}, which has ${known}`);
  }
  return new RpcError(options.code ?? "failed_precondition", options.message ?? name, { error: name, data });
}
