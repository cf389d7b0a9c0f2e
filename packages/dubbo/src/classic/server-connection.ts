import type { Writer } from "@pipit/codec";
import { Keepalive, type KeepaliveTarget, UnaryServerConnection } from "@pipit/connection/unstable";
import { type ByteStream, type CallAcceptor, type Code, RpcError, type ServeOptions } from "@pipit/core";
import { methodPathOf, readRequestAttachments, traceparentOf } from "../calls/attachments.ts";
import type { DubboContext } from "../calls/dubbo-context.ts";
import { echoName } from "../calls/echo.ts";
import { findMethod } from "../calls/find-method.ts";
import { assertExactVersionAndGroup } from "../calls/version-and-group.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { EchoTypes } from "./echo-types.ts";
import { cancelEvent, drainedEvent, readOnlyEvent, receiveEvent, sendEvent, sendHeartbeat } from "./events.ts";
import { type Frame, Flag, hessian2, Status } from "./frames.ts";
import { type FrameSink, FrameSplitter } from "./frame-splitter.ts";
import { sendFrame } from "./send-frame.ts";
import { type ReadRequest, readRequest } from "./read-request.ts";
import { unsupportedSerialization } from "./read-text.ts";
import { ClassicServerCall } from "./server-call.ts";

/** A flag in the id of the heartbeat sent after a shutdown notice. The response proves the client read the notice. */
const drainHeartbeatFlag = 0x1_0000n;

/** The response status of a rejected call, by error code. Other codes map to `serviceError`. */
const statuses: Partial<Record<Code, number>> = {
  deadline_exceeded: Status.serverTimeout,
  invalid_argument: Status.badRequest,
  unimplemented: Status.serviceNotFound,
  unavailable: Status.serverError,
  resource_exhausted: Status.poolExhausted,
};

/** The server side of a `dubbo://` connection. */
export class ClassicServerConnection
  extends UnaryServerConnection<ClassicServerCall>
  implements FrameSink, KeepaliveTarget
{
  readonly context: DubboContext;
  receivedAtMs: number = this.options.clock.now();
  protected override readonly keepalive: Keepalive = new Keepalive(this.options.clock, this.options.limits, this);
  protected readonly splitter: FrameSplitter = new FrameSplitter(this);
  /** Whether the peer is a Pipit client, which retries unanswered calls after a drain and so needs no grace period. */
  #isPipit = false;
  #isStreamClosed = false;

  constructor(stream: ByteStream, options: ServeOptions, context: DubboContext) {
    super(stream, options, { firstBatchBytes: 32 * 1024 });
    this.context = context;
  }

  /** The cancel event is a Pipit extension, which Java clients do not send. */
  get hasCancellations(): boolean {
    return this.#isPipit;
  }

  override drain(why?: RpcError): void {
    if (this.drainError !== undefined || this.closed) return;
    // The id 0 belongs to no call of a Pipit client, which reports the reason for all its calls.
    if (why !== undefined) this.refuse(0n, why);
    sendEvent(this, readOnlyEvent);
    if (this.#isPipit) sendHeartbeat(this, drainHeartbeatFlag);
    super.drain(why);
  }

  override destroy(): void {
    const reason = new RpcError("unavailable", "The server is closing");
    for (const call of this.calls.all()) call.abandon(reason);
    super.destroy();
  }

  ping(): void {
    sendHeartbeat(this);
  }

  onBorrowed(chunk: Uint8Array): void {
    this.read(chunk, true);
  }

  onFrame(frame: Frame): void {
    const { flags, id } = frame;
    if ((flags & Flag.event) !== 0) {
      if (receiveEvent(this, frame) === cancelEvent) this.cancel(id);
      if ((flags & Flag.request) === 0 && id >= drainHeartbeatFlag && this.drainError !== undefined) {
        // A Pipit client that has read the shutdown notice sends no more requests, one-way or not.
        this.hasClientLeft = true;
        this.endIfDrained();
      }
      return;
    }
    if ((flags & Flag.request) === 0) return this.onFault("expected a request frame, got a response");
    const hasReply = (flags & Flag.twoWay) !== 0;
    let request: ReadRequest | undefined;
    try {
      request = parseRequest(frame, this.options.acceptor);
      this.#onRequest(frame, request, hasReply);
    } catch (thrown) {
      const error = RpcError.from(thrown);
      if (hasReply) this.refuse(id, error);
      // The sender of a one-way call never learns of its failure, so observers do.
      if (error.code === "unimplemented" || !hasReply) this.#reportRefusal(error, request);
    }
  }

  #reportRefusal({ message }: RpcError, request: ReadRequest | undefined): void {
    this.options.acceptor.onUnknownMethod?.({
      protocol: "dubbo",
      address: this.peer.address,
      wireName: request && methodPathOf(request.invocation.service, request.invocation.name),
      message,
      traceparent: request && traceparentOf(request.attachments),
    });
  }

  get maxMetadataBytes(): number | undefined {
    return this.options.limits.maxMetadataBytes;
  }

  onTooLong({ id, flags }: Frame, size: number): void {
    if ((flags & Flag.twoWay) !== 0) this.refuse(id, this.tooLong(size));
  }

  /** Sends a response whose body `write` appends. @throws whatever `write` throws */
  respond(id: bigint, status: number, isError: boolean, write: (out: Writer) => void): void {
    if (!this.closed) sendFrame(isError ? this.errorSender : this, hessian2, status, id, write);
  }

  /** Responds with an error status instead of a result. */
  refuse(id: bigint, { code, message, raisedBy }: RpcError): void {
    this.respond(id, statuses[code] ?? Status.serviceError, true, (out) => {
      const body = new HessianWriter(out);
      body.text(message);
      // An error status has no attachments. Third-party clients read only the text.
      if (raisedBy === "size limit") body.bool(true);
    });
  }

  override onCallEnd(call: ClassicServerCall): void {
    super.onCallEnd(call);
    if (this.#isStreamClosed) this.onGone();
  }

  /** Handles the socket's close. Reports it only after one-way calls finish, so that a closing server awaits them. */
  protected override onGone(): void {
    this.#isStreamClosed = true;
    if (this.openCalls === 0) super.onGone();
  }

  protected override receive(chunk: Uint8Array): void {
    this.receivedAtMs = this.options.clock.now();
    super.receive(chunk);
  }

  protected override onDrained(): void {
    sendEvent(this, drainedEvent);
    super.onDrained();
  }

  protected override endCalls(reason: RpcError): void {
    const awaited = this.calls.all().filter((call) => call.hasReply);
    super.endCalls(reason, awaited);
  }

  /** Dispatches the call of a request. @throws RpcError if the method is unknown, or the attachments are too large */
  #onRequest(frame: Frame, request: ReadRequest, hasReply: boolean): void {
    const { acceptor, clock } = this.options;
    const { attachments, version } = request;
    const group = attachments.get("group");
    const asked = { version, group: typeof group === "string" ? group : undefined };
    assertExactVersionAndGroup(this.context, request.invocation.service, asked);
    const method = findMethod(this.context, acceptor, request.invocation);
    const route = {
      method,
      types: method.name === echoName && !request.isGeneric ? new EchoTypes(request) : this.context.typesOf(method),
      facts: readRequestAttachments(attachments, request.invocation, this.maxMetadataBytes),
      hasReply,
    };
    this.#isPipit = route.facts.isPipitClient;
    if (hasReply) this.keepalive.start();
    // One-way calls get the grace period too, because their client would not learn of a refusal.
    const isInGrace = this.isInGrace && !(this.#isPipit && hasReply);
    const call = new ClassicServerCall(this, frame, route, request, clock);
    this.dispatch(call, isInGrace);
    call.keepRequest();
  }
}

/** Parses a request frame. @throws RpcError if it is malformed */
function parseRequest(frame: Frame, acceptor: CallAcceptor): ReadRequest {
  const unsupported = unsupportedSerialization(frame);
  if (unsupported === undefined) return readRequest(frame, acceptor);
  throw new RpcError("invalid_argument", unsupported);
}
