import type { Writer } from "@pipit/codec";
import {
  type ByteStream,
  type ByteStreamHandler,
  type CallSource,
  type Code,
  RpcError,
  type ServeOptions,
  type StreamPeer,
  type WireConnection,
} from "@pipit/core";
import { type Guarded, HeldBytes, Keepalive, PartialGuard, SlowReader, type Watched } from "@pipit/connection/unstable";
import { readRequestAttachments } from "../calls/attachments.ts";
import type { DubboShare } from "../calls/dubbo-share.ts";
import { echoName } from "../calls/echo.ts";
import { findMethod } from "../calls/find-method.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { EchoTypes } from "./echo-types.ts";
import { cancelEvent, drainedEvent, heartbeat, readEvent, readOnlyEvent, writeEvent } from "./events.ts";
import { type Frame, Flag, hessian2, serializationMask, Status } from "./frames.ts";
import { FrameOutput } from "./frame-output.ts";
import { type FrameSink, FrameSplitter } from "./frame-splitter.ts";
import { readRequest } from "./read-request.ts";
import { ClassicServerCall } from "./server-call.ts";

/**
 * A consumer in Java needs a moment until it calls elsewhere, and waits until its timeout for the reply to a call that crossed the end of its connection. So
 * a connection that drains takes calls of clients that are not ours until they have been silent for `quietMs`, but for `patienceMs` at most.
 */
const quietMs = 500;
const patienceMs = 2_000;

/** What a refused call is told in place of a result. All other errors are a `serviceError`. */
const statuses: Partial<Record<Code, number>> = {
  deadline_exceeded: Status.serverTimeout,
  invalid_argument: Status.badRequest,
  unimplemented: Status.serviceNotFound,
  unavailable: Status.serverError,
  resource_exhausted: Status.poolExhausted,
};

/** The server's end of a connection: Dubbo's calls as Pipit's. */
export class ClassicServerConnection implements WireConnection, ByteStreamHandler, FrameSink, Guarded, Watched {
  readonly source: CallSource = { running: 0 };
  readonly identity: unknown;
  readonly maxMessageBytes: number;
  frames = 0;
  readonly unfinished = false;
  readonly chunks = 0;
  closed = false;
  readonly share: DubboShare;
  receivedAtMs: number;
  readonly #stream: ByteStream;
  readonly #options: ServeOptions;
  readonly #output: FrameOutput;
  readonly #splitter = new FrameSplitter(this);
  readonly #calls = new Map<bigint, ClassicServerCall>();
  readonly #held: HeldBytes;
  readonly #guard: PartialGuard;
  readonly #keepalive: Keepalive;
  /** Set when it drains. */
  #refusal: RpcError | undefined;
  /** Until when clients that are not ours may call all the same. */
  #patientUntilMs = 0;
  /** Whether the client is one of ours, which knows from {@link drainedEvent} what to send again. */
  #isOurs = false;
  #stopQuietWait: (() => void) | undefined;
  /** The stream is closed. */
  #isGone = false;
  readonly #reader: SlowReader;

  constructor(stream: ByteStream, options: ServeOptions, share: DubboShare) {
    const { clock, limits, caller } = options;
    this.#stream = stream;
    this.#options = options;
    this.share = share;
    this.identity = caller;
    this.maxMessageBytes = limits.maxMessageBytes;
    this.#output = new FrameOutput(stream, clock, limits.maxMessageBytes);
    this.#reader = new SlowReader(stream, clock);
    this.#held = new HeldBytes(share.held);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this);
    this.receivedAtMs = clock.now();
    this.#keepalive = new Keepalive(clock, limits, this);
    stream.start(this);
  }

  get peer(): StreamPeer {
    return this.#stream.peer;
  }

  get isReading(): boolean {
    return !this.closed;
  }

  get busy(): boolean {
    return this.#calls.size > 0;
  }

  get partial(): boolean {
    return this.#splitter.isPartial;
  }

  drain(why?: RpcError): void {
    if (this.#refusal !== undefined || this.closed) return;
    this.#refusal = why ?? new RpcError("unavailable", "The server is shutting down");
    this.receivedAtMs = this.#options.clock.now();
    this.#patientUntilMs = this.receivedAtMs + (why === undefined ? patienceMs : 0);
    this.#output.send(Flag.request | Flag.event | hessian2, 0, 0n, writeEvent(readOnlyEvent));
    this.#endIfDrained();
  }

  destroy(): void {
    const reason = new RpcError("unavailable", "The server is closing");
    for (const call of this.#calls.values()) call.abandon(reason);
    if (this.closed) this.#stream.destroy();
    else this.#end(reason.message);
  }

  onData(chunk: Uint8Array): void {
    if (this.closed) return;
    const { clock, limits } = this.#options;
    this.receivedAtMs = clock.now();
    this.#splitter.push(chunk);
    if (this.#held.change(this.#splitter.heldBytes, limits.maxProcessReassemblyBytes))
      this.fault("too many unfinished messages");
    this.#guard.check();
    if (this.#stream.unsentBytes > limits.maxUnsentBytes) this.#pause();
  }

  onFrame(frame: Frame): void {
    this.frames++;
    const { flags, id } = frame;
    if ((flags & Flag.event) !== 0) return this.#onEvent(frame);
    if ((flags & Flag.request) === 0) return this.onFault("a response to a server");
    const hasReply = (flags & Flag.twoWay) !== 0;
    try {
      this.#onRequest(frame, hasReply);
    } catch (error) {
      if (hasReply) this.refuse(id, RpcError.from(error));
    }
  }

  /** @throws RpcError for a request that no handler gets */
  #onRequest(frame: Frame, hasReply: boolean): void {
    const serialization = frame.flags & serializationMask;
    if (serialization !== hessian2) {
      throw new RpcError("invalid_argument", `Serialization ${serialization}: only hessian2 is spoken here`);
    }
    const request = readRequest(frame);
    const { acceptor, clock } = this.#options;
    const { attachments, version } = request;
    const group = attachments.get("group");
    const asked = { version, group: typeof group === "string" ? group : undefined };
    const method = findMethod(this.share, acceptor, request.invocation, asked);
    const route = {
      method,
      types: method.name === echoName && !request.isGeneric ? new EchoTypes(request) : this.share.typesOf(method),
      facts: readRequestAttachments(attachments),
      hasReply,
    };
    this.#isOurs = route.facts.isOurs;
    const call = new ClassicServerCall(this, frame.id, route, request, clock.now());
    if (this.#calls.has(frame.id)) return this.onFault("two calls with one number");
    this.#calls.set(frame.id, call);
    if (hasReply) this.#keepalive.watch();
    const refusal = this.#refusalOf(hasReply);
    if (refusal === undefined) acceptor.onCall(call);
    else call.refuse(refusal);
  }

  #refusalOf(hasReply: boolean): RpcError | undefined {
    // Clients do not learn that a one-way call is refused.
    const isTold = this.#isOurs && hasReply;
    if (this.#refusal !== undefined && (isTold || this.#options.clock.now() >= this.#patientUntilMs)) {
      return this.#refusal;
    }
    const { maxStreams } = this.#options.limits;
    if (this.#calls.size <= maxStreams) return undefined;
    return new RpcError("resource_exhausted", `More than ${maxStreams} calls at once (limits.maxStreams)`);
  }

  #onEvent(frame: Frame): void {
    const { flags, id } = frame;
    if ((flags & Flag.request) === 0) return;
    if ((flags & Flag.twoWay) !== 0) this.#respondEvent(id);
    if (readEvent(frame) !== cancelEvent) return;
    this.#calls.get(id)?.cancel(new RpcError("cancelled", "The caller cancelled the call"));
  }

  #respondEvent(id: bigint): void {
    if (!this.closed) this.#output.send(Flag.event | hessian2, Status.ok, id, writeEvent(heartbeat));
  }

  onTooLong({ id, flags }: Frame, size: number): void {
    this.frames++;
    if ((flags & Flag.twoWay) === 0) return;
    const text = `Request of ${size} bytes: at most ${this.maxMessageBytes} are accepted (limits.maxMessageBytes)`;
    this.refuse(id, new RpcError("resource_exhausted", text));
  }

  /** @throws whatever `write` throws */
  respond(id: bigint, status: number, write: (out: Writer) => void): void {
    if (!this.closed) this.#output.send(hessian2, status, id, write);
  }

  /** Answers a call with an error that no handler has seen. */
  refuse(id: bigint, { code, message }: RpcError): void {
    this.respond(id, statuses[code] ?? Status.serviceError, (out) => new HessianWriter(out).text(message));
  }

  onCallEnd(call: ClassicServerCall): void {
    this.#calls.delete(call.id);
    if (this.#isGone) this.#tellGone();
    else if (this.#refusal !== undefined) this.#endIfDrained();
  }

  ping(): void {
    this.#output.send(Flag.request | Flag.twoWay | Flag.event | hessian2, 0, 0n, writeEvent(heartbeat));
  }

  onSilent(silentMs: number): void {
    this.fault(`The client gave no sign of life for ${Math.round(silentMs)} ms`);
  }

  onFault(message: string): void {
    this.fault(`The client broke the protocol: ${message}`);
  }

  fault(message: string): void {
    this.#end(message);
    this.#stream.destroy();
  }

  onDrain(): void {
    this.#reader.onDrain();
  }

  /** The client has ended its half: it reads no more replies. */
  onEnd(): void {
    this.#end("The client has closed the connection");
  }

  onClose(error: Error | undefined): void {
    this.#reader.stopTimer();
    this.#gone(error?.message ?? "The connection was closed");
    this.#isGone = true;
    this.#tellGone();
  }

  /** Clients do not wait for the end of one-way calls, so those run on. A server that closes waits for them. */
  #tellGone(): void {
    if (this.#calls.size === 0) this.#options.onGone();
  }

  /** The client sends calls, and does not read the replies. */
  #pause(): void {
    if (this.closed) return;
    this.#reader.pause();
    this.#guard.stop();
  }

  #endIfDrained(): void {
    if (this.#calls.size > 0 || this.closed) return;
    const { clock } = this.#options;
    const waitMs = this.#isOurs ? 0 : Math.min(this.receivedAtMs + quietMs, this.#patientUntilMs) - clock.now();
    this.#stopQuietWait?.();
    if (waitMs > 0) {
      this.#stopQuietWait = clock.after(waitMs, () => this.#endIfDrained());
      return;
    }
    // Later, since the last reply may be written just now.
    clock.soon(() => {
      if (this.#calls.size > 0 || this.closed) return;
      this.#output.send(Flag.request | Flag.event | hessian2, 0, 0n, writeEvent(drainedEvent));
      this.#end("The server is closing");
    });
  }

  /** Sends what is written, and ends the connection in order. */
  #end(reason: string): void {
    if (this.closed) return;
    this.#output.flush();
    this.#gone(reason);
    this.#reader.end();
  }

  #gone(reason: string): void {
    if (this.closed) return;
    this.closed = true;
    this.#stopQuietWait?.();
    this.#guard.stop();
    this.#keepalive.stop();
    this.#held.close();
    const error = new RpcError("unavailable", reason, { handled: "maybe" });
    for (const call of Array.from(this.#calls.values())) if (call.hasReply) call.cancel(error);
  }
}
