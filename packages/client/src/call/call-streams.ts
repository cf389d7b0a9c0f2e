import { type Items, type OutgoingStream, RpcError } from "@pipit/core";
import { isPrintableError, type ItemStream, requestToSend, TurnPacer } from "@pipit/core/internal";
import { WheelTimer } from "../time/wheel-timer.ts";
import { type CallInfo, runAsCaller } from "./call-info.ts";
import { InputPump, type InputSink } from "./input-pump.ts";

/** The call that the streams belong to. */
export interface StreamingCall extends CallInfo {
  /** The `stream` is that of the latest attempt, which is open while `isSent` is true. */
  readonly dispatcher: { readonly stream: OutgoingStream | undefined; readonly isSent: boolean } | undefined;
  cancel(error: RpcError): void;
  /** Fails the call with `deadline_exceeded`. */
  expire(text: string): void;
}

/** The request and reply streams of a streaming call, across its attempts, and the timeout of one without deadline. */
export class CallStreams implements InputSink {
  readonly replies: ItemStream<unknown> | undefined;
  /** The encoded requests of a refused attempt, until a server accepts another attempt. */
  sentRequests: readonly Uint8Array[] | undefined = undefined;
  readonly #call: StreamingCall;
  readonly #input: InputPump | undefined;
  /** Created with the first request that is sent. */
  #pacer: TurnPacer | undefined = undefined;
  readonly #timer: WheelTimer | undefined;
  /** Whether a server accepted the current attempt. No request is read from the caller before, so retries stay safe. */
  #isAccepted = false;
  #hasInputEnded = false;
  #hasReplies = false;

  /** @throws TypeError if the call streams its requests, and they are not iterable */
  constructor(call: StreamingCall, request: unknown, replies: ItemStream<unknown> | undefined) {
    const { options, plan } = call;
    this.#call = call;
    this.replies = replies;
    this.#input = plan.streamsInput ? new InputPump(request as Items<unknown>, this) : undefined;
    const hasDeadline = plan.hasDeadline || options?.timeoutMs !== undefined;
    this.#timer = hasDeadline ? undefined : new WheelTimer(plan.time.wheel, () => this.#onTimeout());
  }

  /** Whether the call can be resent: no reply was delivered, and no message of its request stream is lost. */
  get isReplayable(): boolean {
    return !this.#hasReplies && (this.#input?.touched !== true || this.sentRequests !== undefined);
  }

  /**
   * Starts the timeout of a stream without a deadline, unless it is running. It runs from the start until a server
   * accepts the stream and, for client streaming, from the last request until the reply.
   */
  startTimeout(): void {
    const { time, timeoutMs } = this.#call.plan;
    // Not the cached time of the turn, which may have begun long ago.
    if (this.#timer?.isRunning === false) this.#timer.start(time.clock.now() + timeoutMs);
  }

  #onTimeout(): void {
    const awaited = this.#hasInputEnded
      ? "waiting for the reply after the last request"
      : "before a server accepted the stream";
    this.#call.expire(`Timed out ${awaited}`);
  }

  onAccepted(): void {
    if (this.#isAccepted) return;
    this.#isAccepted = true;
    this.sentRequests = undefined;
    this.#timer?.stop();
    if (this.#hasInputEnded) this.onInputEnd();
    else this.onWritable();
  }

  onAttemptFailed(sentRequests: readonly Uint8Array[] | undefined): void {
    this.#isAccepted = false;
    this.sentRequests = sentRequests ?? this.sentRequests;
  }

  onItem(item: unknown, bytes: number): void {
    this.#hasReplies = true;
    this.replies?.push(item, bytes);
  }

  /** Sends requests from the caller's stream while flow control allows. */
  onWritable(): void {
    const input = this.#input;
    if (input !== undefined) runAsCaller(this.#call, () => input.pull());
  }

  /** Stops the timeout and the reading of requests, because the call has ended. */
  stop(): void {
    const input = this.#input;
    this.#timer?.stop();
    if (input !== undefined) runAsCaller(this.#call, () => input.stop());
  }

  // The sink of the request stream.

  get writable(): boolean {
    const { dispatcher } = this.#call;
    if (this.#pacer?.isPaused === true) return false;
    return this.#isAccepted && dispatcher?.isSent === true && dispatcher.stream?.writable === true;
  }

  send(item: unknown): void {
    const stream = this.#call.dispatcher?.stream;
    stream?.send(requestToSend(this.#call.plan.sentMethod, item));
    (this.#pacer ??= new TurnPacer(this.#call.plan.time.clock, this)).countItem(stream?.lastItemBytes);
  }

  onInputEnd(): void {
    this.#hasInputEnded = true;
    if (!this.#isAccepted) return; // `onAccepted` ends the input of the next attempt
    this.#call.dispatcher?.stream?.endInput();
    if (this.replies === undefined) this.startTimeout();
  }

  onInputError(error: unknown): void {
    const text = isPrintableError(error) ? `: ${error.message}` : "";
    this.#call.cancel(new RpcError("cancelled", `The iterable of request messages threw${text}`, { cause: error }));
  }

  onUnsendable(error: unknown): void {
    this.#call.cancel(RpcError.from(error));
  }
}
