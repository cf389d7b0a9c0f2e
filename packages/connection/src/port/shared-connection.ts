import type { ByteStream, RpcError, ServeOptions, Wire, WireConnection } from "@pipit/core";
import { type Peek, PeekedStream } from "./peeked-stream.ts";
import { CloseTimer } from "../liveness/close-timer.ts";
import { detectForeignProtocol, httpAnswer, tlsAlert } from "./foreign-protocols.ts";

/** How long a client may take to send its first bytes to a draining port, or to close after a half-close, in ms. */
const lingerMs = 1_000;

/** A connection to a shared port: detects the protocol from the first bytes, and hands the stream over to it. */
export class SharedConnection implements WireConnection, Peek {
  readonly #stream: PeekedStream;
  readonly #wires: readonly Wire[];
  readonly #options: ServeOptions;
  #served: WireConnection | undefined;
  /** A drain request that came before the protocol was detected. It is passed on once the protocol is known. */
  #drained: { readonly why: RpcError | undefined } | undefined;
  #hasReceived = false;
  readonly #timer: CloseTimer;

  constructor(stream: ByteStream, wires: readonly Wire[], options: ServeOptions) {
    this.#stream = new PeekedStream(stream, this);
    this.#wires = wires;
    this.#options = options;
    const silenceTimeouts = wires.map(({ silenceMs = 0 }) => silenceMs);
    this.#timer = new CloseTimer(this.#stream, options.clock);
    this.#timer.destroyAfter(Math.max(options.limits.handshakeTimeoutMs, ...silenceTimeouts));
    const { alpn } = stream.peer;
    const agreed = alpn === undefined ? undefined : wires.find((wire) => wire.alpn?.includes(alpn));
    if (agreed !== undefined) this.#serve(agreed);
    this.#stream.open();
  }

  drain(why?: RpcError): void {
    if (this.#served !== undefined) return this.#served.drain(why);
    if (this.#drained !== undefined) return;
    this.#drained = { why };
    // An HTTP/1.1 client keeps spare connections. Half-closing makes it drop them before the port counts as closed.
    this.#timer.start(lingerMs, () => this.#timer.end(lingerMs));
  }

  destroy(): void {
    if (this.#served === undefined) this.#stream.destroy();
    else this.#served.destroy();
  }

  onFirst(bytes: Uint8Array): void {
    let isUndecided = false;
    for (const wire of this.#wires) {
      const isMatch = wire.recognises(bytes);
      if (isMatch === true) return this.#serve(wire);
      isUndecided ||= isMatch === undefined;
    }
    if (isUndecided) return this.#awaitMore();
    const host = this.#wires.find((wire) => wire.answersStrangers === true);
    // Only the port knows all of its protocols, which the HTTP response lists.
    if (host === undefined || detectForeignProtocol(bytes).startsWith("http")) this.#answer(bytes);
    else this.#serve(host);
  }

  /** Starts the timeout (`handshakeTimeoutMs`, from the first byte) for enough bytes to detect the protocol. */
  #awaitMore(): void {
    if (this.#hasReceived || this.#drained !== undefined) return;
    this.#hasReceived = true;
    this.#timer.destroyAfter(this.#options.limits.handshakeTimeoutMs);
  }

  onEarlyClose(): void {
    this.#timer.stop();
    this.#options.onGone();
  }

  #serve(wire: Wire): void {
    this.#timer.stop();
    this.#served = wire.serve(this.#stream, this.#options);
    if (this.#drained !== undefined) this.#served.drain(this.#drained.why);
    this.#stream.replay();
  }

  #answer(bytes: Uint8Array): void {
    const protocol = detectForeignProtocol(bytes);
    if (protocol === "http_partial") return;
    const served = this.#wires.map((wire) => wire.protocol);
    if (protocol === "http") this.#stream.write(httpAnswer(bytes, this.#options.acceptor.ready(), served));
    if (protocol === "tls") this.#stream.write(tlsAlert);
    const greeting = this.#wires.find((wire) => wire.greeting !== undefined)?.greeting;
    if (protocol === "unknown" && greeting !== undefined) this.#stream.write(greeting);
    this.#timer.end(lingerMs);
  }
}
