import {
  type ByteStream,
  type ByteStreamHandler,
  type ByteTransport,
  type ClientConnection,
  type ConnectOptions,
  type LoadReport,
  type OutgoingCall,
  type OutgoingStream,
  RpcError,
  type ServerIdentity,
  type StreamPeer,
} from "@pipit/core";
import { Keepalive, linger, lostConnection, openStream, PartialGuard, type Watched } from "@pipit/connection/unstable";
import type { ConfirmedMethods } from "../bindings/confirmed-methods.ts";
import { ClientSession, type ClientSessionEvents } from "../client-session.ts";
import { featuresOf } from "../messages/packing.ts";
import { ownPreface, type Preface } from "../frames/preface.ts";
import type { SessionHost, SessionShare } from "../session.ts";

const nobody: ServerIdentity = { id: "", generation: "" };

/**
 * The client's end of a connection: connects, then runs a {@link ClientSession} over the byte stream, with clock, keepalive and timeouts.
 * It decides nothing about calls. Its public `on…` methods are called by the session and by the stream.
 */
export class SessionClientConnection
  implements ClientConnection, ByteStreamHandler, SessionHost, ClientSessionEvents, Watched
{
  readonly address: string;
  state: ClientConnection["state"] = "connecting";
  server: ServerIdentity | undefined = undefined;
  readonly #options: ConnectOptions;
  readonly #session: ClientSession;
  readonly #keepalive: Keepalive;
  readonly #guard: PartialGuard;
  /** Aborts the attempt to connect, while there is one. */
  #connecting: AbortController | undefined = new AbortController();
  #stream: ByteStream | undefined;
  #closing = false;
  #stopLinger: (() => void) | undefined;

  constructor(
    transport: ByteTransport,
    address: string,
    options: ConnectOptions,
    shared: SessionShare,
    confirmed: ConfirmedMethods,
  ) {
    const { clock, limits } = options;
    this.address = address;
    this.#options = options;
    this.#session = new ClientSession(
      { host: this, limits, ...shared, preface: ownPreface(limits, nobody, featuresOf(shared.compression)) },
      this,
      confirmed,
    );
    this.#keepalive = new Keepalive(clock, limits, this);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this.#session);
    void this.#connect(transport);
  }

  get peer(): StreamPeer | undefined {
    return this.#stream?.peer;
  }

  get openCalls(): number {
    return this.#session.openCalls;
  }

  get available(): boolean {
    return !this.#closing && this.#session.available;
  }

  get receivedAtMs(): number {
    return this.#session.receivedAtMs;
  }

  /**
   * Whether the keepalive must watch the connection: calls are open, or it closes or drains and waits for terminal frames that the server
   * still owes, since the handler of a one-way call may be running. Not while it connects: that has a timeout of its own.
   */
  get busy(): boolean {
    if (this.state === "connecting") return false;
    return this.#session.openCalls > 0 || (this.#isEnding() && !this.#session.idle);
  }

  #isEnding(): boolean {
    return this.#closing || this.state === "draining";
  }

  start(call: OutgoingCall): OutgoingStream {
    if (this.#closing) {
      throw new RpcError("unavailable", `The connection to ${this.address} is closing`, { handled: "no" });
    }
    this.#keepalive.watch();
    return this.#session.start(call);
  }

  close(): void {
    if (this.#closing || this.state === "closed") return;
    this.#closing = true;
    if (this.#stream === undefined) return this.destroy();
    if (this.#session.idle) this.#endStream();
    else if (this.#session.openCalls === 0) this.onUnused();
    // The registry may have removed the server because it vanished. Then this ends its calls while there is time to send them elsewhere.
    else this.#keepalive.doubt();
  }

  destroy(error?: RpcError): void {
    if (this.state === "closed") return;
    this.#closing = true;
    // Calls may have been cancelled in this turn, and the handler of a `once` call learns it by nothing else. Not while calls are open, whose
    // requests would be sent too.
    if (this.#session.openCalls === 0) this.#session.flush();
    const reason = error ?? this.#closedError();
    this.#connecting?.abort(reason);
    this.#finish(reason, error);
    // Ends our half and reads on to the server's end. To close the socket with replies on the way would reset the connection.
    this.#stream?.end();
  }

  ping(): boolean {
    this.#session.ping();
    return true;
  }

  /** An idle connection does not keep the process alive, so that a program ends even if it has not closed its client. */
  onWatching(isWatching: boolean): void {
    if (isWatching) this.#stream?.ref?.();
    else this.#stream?.unref?.();
  }

  onSilent(silentMs: number): void {
    this.#lose(new RpcError("unavailable", `${this.address} gave no sign of life for ${Math.round(silentMs)} ms`));
  }

  nowMs(): number {
    return this.#options.clock.now();
  }

  scheduleFlush(): void {
    this.#options.clock.soon(() => this.#session.flush());
  }

  terminate(error: RpcError | undefined): void {
    this.#session.flush();
    this.#stream?.end();
    this.#finish(error ?? this.#closedError(), error);
  }

  onPreface({ identity }: Preface): void {
    this.server = identity.id === "" ? undefined : identity;
    // The preface has come in time: no need for the timer.
    this.#guard.stop();
  }

  onLoad(load: LoadReport): void {
    this.#options.handler.onLoad(load);
  }

  onRoom(): void {
    this.#options.handler.onRoom?.();
  }

  onGoAway(): void {
    if (this.state === "ready") this.state = "draining";
    this.#options.handler.onDraining();
  }

  onIdle(): void {
    if (this.#isEnding()) this.#endStream();
  }

  onUnused(): void {
    // Waits for what the server owes for as long as it shows signs of life.
    if (this.#isEnding()) this.#keepalive.watch();
  }

  onData(chunk: Uint8Array): void {
    this.#session.receive(chunk, this.#options.clock.now());
    this.#guard.check();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.#session.receive(chunk, this.#options.clock.now(), true);
    this.#guard.check();
  }

  onDrain(): void {
    this.#session.onDrain();
  }

  /** The server has ended its half: no more replies will come. */
  onEnd(): void {
    this.#stream?.end();
    if (this.state === "closed") return;
    const text = `closed the connection${this.server === undefined ? " without a word" : ""}`;
    this.#finish(this.#advised(new RpcError("unavailable", `${this.address} ${text}`)), undefined);
  }

  onClose(error: Error | undefined): void {
    this.#stopLinger?.();
    if (this.state === "closed") return;
    const lost = this.#advised(lostConnection(this.address, error));
    this.#finish(lost, this.#closing ? undefined : lost);
  }

  /**
   * Adds advice if the server has closed or reset the connection before it said anything. Servers of other protocols do this when they do not
   * know our first bytes, and ours when `authenticate` refuses the client.
   */
  #advised(error: RpcError): RpcError {
    if (this.server !== undefined) return error;
    return RpcError.with(error, `${error.message}; check the port, and whether it lets this client in`, {});
  }

  async #connect(transport: ByteTransport): Promise<void> {
    const { handler } = this.#options;
    let stream: ByteStream;
    try {
      stream = await openStream(transport, this.address, this.#options, this.#connecting as AbortController);
    } catch (error) {
      if (this.state !== "closed") this.#lose(error as RpcError);
      return;
    }
    this.#connecting = undefined;
    if (this.state === "closed") return stream.destroy();
    this.#stream = stream;
    this.state = "ready";
    stream.start(this);
    this.#session.attach(stream);
    this.#guard.check();
    this.#keepalive.watch();
    handler.onReady();
  }

  #closedError(): RpcError {
    return new RpcError("unavailable", `The connection to ${this.address} was closed`);
  }

  /** Sends what is written and ends our half of the stream; {@link #finish} then waits a bounded time for the server's. */
  #endStream(): void {
    if (this.state === "closed") return;
    this.#session.flush();
    this.#stream?.end();
    this.#finish(this.#closedError(), undefined);
  }

  #lose(error: RpcError): void {
    this.#stream?.destroy();
    this.#finish(error, error);
  }

  /**
   * The only place where `state` becomes `closed`: fails the open calls with `reason`, then tells the owner.
   *
   * @param error what the owner is told; undefined when the connection was closed on purpose
   */
  #finish(reason: RpcError, error: RpcError | undefined): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.#keepalive.stop();
    this.#guard.stop();
    if (this.#stream !== undefined) this.#stopLinger = linger(this.#options.clock, this.#stream);
    this.#session.end(reason);
    this.#options.handler.onClosed(error);
  }
}
