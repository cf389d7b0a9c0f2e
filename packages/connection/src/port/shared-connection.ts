import type { ByteStream, RpcError, ServeOptions, Wire, WireConnection } from "@pipit/core";
import { type Peek, PeekedStream } from "./peeked-stream.ts";
import { CloseTimer } from "../liveness/close-timer.ts";
import { detectForeignProtocol, httpAnswer, tlsAlert } from "./foreign-protocols.ts";

/** How long a stranger may take to read its answer, in milliseconds. */
const lingerMs = 1_000;

/** A connection to a port that speaks several protocols: looks at its first bytes, and lets the wire that they belong to serve it. */
export class SharedConnection implements WireConnection, Peek {
  readonly #stream: PeekedStream;
  readonly #wires: readonly Wire[];
  readonly #options: ServeOptions;
  #served: WireConnection | undefined;
  /** Set if it drains before its protocol is known. */
  #drained: { readonly why: RpcError | undefined } | undefined;
  #isAnswered = false;
  #hasSpoken = false;
  readonly #timer: CloseTimer;

  constructor(stream: ByteStream, wires: readonly Wire[], options: ServeOptions) {
    this.#stream = new PeekedStream(stream, this);
    this.#wires = wires;
    this.#options = options;
    const patience = wires.map(({ silenceMs = 0 }) => silenceMs);
    this.#timer = new CloseTimer(this.#stream, options.clock);
    this.#timer.destroyAfter(Math.max(options.limits.handshakeTimeoutMs, ...patience));
    const { alpn } = stream.peer;
    const agreed = alpn === undefined ? undefined : wires.find((wire) => wire.alpn?.includes(alpn));
    if (agreed !== undefined) this.#serve(agreed);
    this.#stream.open();
  }

  drain(why?: RpcError): void {
    if (this.#served !== undefined) return this.#served.drain(why);
    this.#drained = { why };
    // One that has said nothing has nothing to lose.
    this.#timer.destroyAfter(lingerMs);
  }

  destroy(): void {
    if (this.#served === undefined) this.#stream.destroy();
    else this.#served.destroy();
  }

  onFirst(bytes: Uint8Array): void {
    if (this.#isAnswered) return;
    let isOpen = false;
    for (const wire of this.#wires) {
      const isIts = wire.recognises(bytes);
      if (isIts === true) return this.#serve(wire);
      isOpen ||= isIts === undefined;
    }
    if (isOpen) return this.#awaitMore();
    const host = this.#wires.find((wire) => wire.answersStrangers === true);
    if (host === undefined) this.#answer(bytes);
    else this.#serve(host);
  }

  /** Who has begun to speak must go on. */
  #awaitMore(): void {
    if (this.#hasSpoken || this.#drained !== undefined) return;
    this.#hasSpoken = true;
    this.#timer.destroyAfter(this.#options.limits.handshakeTimeoutMs);
  }

  onLeft(): void {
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
    const stranger = detectForeignProtocol(bytes);
    if (stranger === "http_partial") return;
    this.#isAnswered = true;
    if (stranger === "http") this.#stream.write(httpAnswer(bytes, this.#options.acceptor.ready()));
    if (stranger === "tls") this.#stream.write(tlsAlert);
    const greeting = this.#wires.find((wire) => wire.greeting !== undefined)?.greeting;
    if (stranger === "unknown" && greeting !== undefined) this.#stream.write(greeting);
    this.#timer.end(lingerMs);
  }
}
