import {
  type ByteStream,
  type ByteStreamHandler,
  type ByteTransport,
  type ClientConnection,
  type ConnectOptions,
  type OutgoingCall,
  type OutgoingStream,
  RpcError,
  type StreamPeer,
  streamsInput,
  streamsOutput,
} from "@pipit/core";
import {
  type Guarded,
  HeldBytes,
  Keepalive,
  linger,
  lostConnection,
  openStream,
  PartialGuard,
  type Watched,
} from "@pipit/connection/unstable";
import type { DubboShare } from "../calls/dubbo-share.ts";
import { ClassicClientCall } from "./client-call.ts";
import { cancelEvent, drainedEvent, heartbeat, readEvent, readOnlyEvent, writeEvent } from "./events.ts";
import { type Frame, Flag, hessian2, Status } from "./frames.ts";
import { FrameOutput } from "./frame-output.ts";
import { type FrameSink, FrameSplitter } from "./frame-splitter.ts";
import { writeRequest } from "./write-request.ts";

/** How often an idle connection shows that it lives, in milliseconds. Servers in Java close those that are silent for three minutes. */
const idleBeatMs = 60_000;

/** When to leave a server that drains, in milliseconds. Servers of ours end the connection themselves before; those in Java wait for their clients. */
const leaveMs = 1_000;

/** The client's end of a connection. Each call has a number, which comes back with its reply, so many can be open. */
export class ClassicClientConnection implements ClientConnection, ByteStreamHandler, FrameSink, Guarded, Watched {
  readonly address: string;
  /** Dubbo does not tell it. */
  readonly server = undefined;
  readonly maxMessageBytes: number;
  state: ClientConnection["state"] = "connecting";
  heard = false;
  receivedAtMs: number;
  frames = 0;
  readonly unfinished = false;
  readonly chunks = 0;
  readonly #share: DubboShare;
  readonly #options: ConnectOptions;
  readonly #calls = new Map<number, ClassicClientCall>();
  readonly #connecting = new AbortController();
  readonly #splitter = new FrameSplitter(this);
  readonly #held: HeldBytes;
  readonly #guard: PartialGuard;
  readonly #keepalive: Keepalive;
  #stream: ByteStream | undefined;
  #output: FrameOutput | undefined;
  #lastId = 0;
  #isClosing = false;
  /** The server has not taken the calls that it has not answered. */
  #isDrained = false;
  #stopBeat: (() => void) | undefined;
  #stopGreeting: (() => void) | undefined;
  #stopLeaving: (() => void) | undefined;
  #stopLinger: (() => void) | undefined;

  constructor(streams: ByteTransport, address: string, options: ConnectOptions, share: DubboShare) {
    const { clock, limits } = options;
    this.address = address;
    this.maxMessageBytes = limits.maxMessageBytes;
    this.receivedAtMs = clock.now();
    this.#share = share;
    this.#options = options;
    this.#held = new HeldBytes(share.held);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this);
    this.#keepalive = new Keepalive(clock, limits, this);
    void this.#connect(streams);
  }

  get peer(): StreamPeer | undefined {
    return this.#stream?.peer;
  }

  get openCalls(): number {
    return this.#calls.size;
  }

  get busy(): boolean {
    return this.#calls.size > 0;
  }

  get available(): boolean {
    const { maxStreams, maxUnsentBytes } = this.#options.limits;
    if (this.state !== "ready" || this.#isClosing || this.#calls.size >= maxStreams) return false;
    return (this.#stream?.unsentBytes ?? 0) <= maxUnsentBytes;
  }

  get closed(): boolean {
    return this.state === "closed";
  }

  get isReading(): boolean {
    return !this.closed;
  }

  get partial(): boolean {
    return this.#splitter.isPartial;
  }

  start(call: OutgoingCall): OutgoingStream {
    const { method } = call;
    if (streamsInput(method) || streamsOutput(method)) {
      throw new RpcError("unimplemented", "dubbo:// carries no streams: use the protocol triple", { handled: "no" });
    }
    const id = ++this.#lastId;
    const isOneway = method.kind === "oneway";
    const flags = Flag.request | (isOneway ? 0 : Flag.twoWay) | hessian2;
    this.#output?.send(flags, 0, BigInt(id), (out) => writeRequest(out, this.#share, call));
    const started = new ClassicClientCall(id, call, this.#share.typesOf(method), () => this.#cancel(started));
    if (this.#calls.size === 0) this.#stream?.ref?.();
    this.#calls.set(id, started);
    if (isOneway) this.#settleWhenWritten(started);
    else this.#keepalive.watch();
    return started;
  }

  /** A one-way call ends for its caller when it is written, which is at the end of this turn. */
  #settleWhenWritten(call: ClassicClientCall): void {
    this.#options.clock.soon(() => {
      if (!this.#calls.delete(call.id)) return;
      call.settle();
      this.#onIdle();
    });
  }

  /** Servers of ours stop the handler; others let it run on, and their reply is dropped. */
  #cancel(call: ClassicClientCall): void {
    if (!this.#calls.delete(call.id)) return;
    this.#output?.send(Flag.request | Flag.event | hessian2, 0, BigInt(call.id), writeEvent(cancelEvent));
    this.#options.clock.soon(() => this.#options.handler.onRoom?.());
    this.#onIdle();
  }

  ping(): boolean {
    if (this.state !== "ready" && this.state !== "draining") return false;
    this.#output?.send(Flag.request | Flag.twoWay | Flag.event | hessian2, 0, 0n, writeEvent(heartbeat));
    return true;
  }

  close(): void {
    this.#isClosing = true;
    if (this.#calls.size === 0) this.destroy();
  }

  destroy(error?: RpcError): void {
    if (this.closed) return;
    const reason = error ?? new RpcError("unavailable", `The connection to ${this.address} was closed`);
    this.#output?.flush();
    this.#connecting.abort(reason);
    this.#stream?.end();
    this.#finish(reason, error);
  }

  onData(chunk: Uint8Array): void {
    if (this.closed) return;
    this.heard = true;
    this.receivedAtMs = this.#options.clock.now();
    this.#splitter.push(chunk);
    const { maxProcessReassemblyBytes: most } = this.#options.limits;
    if (this.#held.change(this.#splitter.heldBytes, most)) {
      this.fault(`unfinished messages of more than ${most} bytes in this process (limits.maxProcessReassemblyBytes)`);
    }
    this.#guard.check();
  }

  onFrame(frame: Frame): void {
    this.frames++;
    if (this.state === "connecting") this.#onReady();
    const { flags, id } = frame;
    if ((flags & Flag.event) !== 0) return this.#onEvent(frame);
    if ((flags & Flag.request) !== 0) return this.onFault("the server sent a request");
    const call = this.#take(id);
    // It may have been cancelled while its reply was on the way.
    if (call === undefined) return;
    call.onResponse(frame);
    this.#onIdle();
  }

  #onEvent(frame: Frame): void {
    if ((frame.flags & Flag.request) === 0) return;
    if ((frame.flags & Flag.twoWay) !== 0) {
      this.#output?.send(Flag.event | hessian2, Status.ok, frame.id, writeEvent(heartbeat));
    }
    const event = readEvent(frame);
    if (event === drainedEvent) this.#isDrained = true;
    if (event !== readOnlyEvent || this.state !== "ready") return;
    this.state = "draining";
    this.#stopLeaving = this.#options.clock.after(leaveMs, () => this.close(), { background: true });
    this.#options.handler.onDraining();
  }

  onTooLong({ id }: Frame, size: number): void {
    this.frames++;
    const text = `Reply of ${size} bytes: at most ${this.maxMessageBytes} are accepted (limits.maxMessageBytes)`;
    this.#take(id)?.fail(new RpcError("resource_exhausted", text), "yes");
    this.#onIdle();
  }

  onFault(message: string): void {
    this.fault(`it broke the protocol: ${message}`);
  }

  onSilent(silentMs: number): void {
    this.fault(`it was silent for ${Math.round(silentMs)} ms, and did not answer a heartbeat`);
  }

  fault(message: string): void {
    const error = new RpcError("unavailable", `The connection to ${this.address} was closed: ${message}`);
    this.#stream?.destroy();
    this.#finish(error, error);
  }

  onDrain(): void {
    this.#options.handler.onRoom?.();
  }

  onEnd(): void {
    this.#stream?.end();
    const advice = this.heard ? "" : " before it answered: it is shutting down, or speaks another protocol";
    const error = new RpcError("unavailable", `${this.address} closed the connection${advice}`);
    this.#finish(error, this.#isClosing ? undefined : error);
  }

  onClose(error: Error | undefined): void {
    this.#stopLinger?.();
    const lost = lostConnection(this.address, error);
    this.#finish(lost, this.#isClosing ? undefined : lost);
  }

  async #connect(streams: ByteTransport): Promise<void> {
    const { clock, limits } = this.#options;
    let stream: ByteStream;
    try {
      stream = await openStream(streams, this.address, this.#options, this.#connecting);
    } catch (error) {
      return this.#finish(error as RpcError, error as RpcError);
    }
    if (this.closed) return stream.destroy();
    this.#stream = stream;
    this.#output = new FrameOutput(stream, clock, limits.maxMessageBytes);
    stream.start(this);
    // A server in Java that shuts down still accepts connections, and closes them at once. So it gets no call before it has answered.
    this.#output.send(Flag.request | Flag.twoWay | Flag.event | hessian2, 0, 0n, writeEvent(heartbeat));
    this.#stopGreeting = clock.after(limits.handshakeTimeoutMs, () =>
      this.fault("it was accepted, and then nothing came; check the port"),
    );
  }

  /** The server has answered. */
  #onReady(): void {
    this.#stopGreeting?.();
    this.state = "ready";
    this.#stream?.unref?.();
    this.#beat();
    this.#options.handler.onReady();
  }

  #beat(): void {
    this.#stopBeat = this.#options.clock.after(idleBeatMs, () => this.ping() && this.#beat(), { background: true });
  }

  #take(id: bigint): ClassicClientCall | undefined {
    const call = this.#calls.get(Number(id));
    if (call !== undefined) this.#calls.delete(call.id);
    return call;
  }

  #onIdle(): void {
    if (this.#calls.size > 0) return;
    // An idle connection does not keep the process alive.
    this.#stream?.unref?.();
    // A caller that is told of the end may make the next call.
    if (this.#isClosing) this.#options.clock.soon(() => this.close());
  }

  /** The only place where `state` becomes `closed`: every call must settle, and `onClosed` comes once, after them. */
  #finish(reason: RpcError, error: RpcError | undefined): void {
    if (this.closed) return;
    this.state = "closed";
    this.#guard.stop();
    this.#keepalive.stop();
    this.#stopBeat?.();
    this.#stopGreeting?.();
    this.#stopLeaving?.();
    this.#held.close();
    if (this.#stream !== undefined) this.#stopLinger = linger(this.#options.clock, this.#stream);
    const handled = this.#isDrained ? "no" : (reason.handled ?? "maybe");
    for (const call of this.#calls.values()) call.fail(reason, handled, this.#isDrained);
    this.#calls.clear();
    this.#options.handler.onClosed(error);
  }
}
