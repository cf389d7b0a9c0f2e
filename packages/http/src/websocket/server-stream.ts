import type { ByteStream, ByteStreamHandler, Clock, StreamPeer } from "@pipit/core";
import { CloseCode, FrameReader, Opcode } from "./frame-reader.ts";

/**
 * The interval of WebSocket pings, in milliseconds. The native keepalive runs only while calls are open. These pings
 * keep proxies from closing an idle connection (nginx does after 60 s), and make TCP notice a client that has vanished.
 */
const pingIntervalMs = 25_000;

/** The server's end of a WebSocket, after the handshake. Each write is a binary message; a close frame ends a half. */
export class WebSocketServerStream implements ByteStream, ByteStreamHandler {
  readonly peer: StreamPeer;
  readonly copiesWrites: boolean | undefined;
  readonly #socket: ByteStream;
  readonly #clock: Clock;
  readonly #reader = new FrameReader();
  #handler: ByteStreamHandler | undefined;
  #stopPings: (() => void) | undefined;
  /** Whether the socket has applied backpressure. Pings and pongs then wait, so that they cannot pile up. */
  #isBackedUp = false;
  #isInputEnded = false;
  #isOutputEnded = false;

  constructor(socket: ByteStream, clock: Clock) {
    this.peer = socket.peer;
    this.copiesWrites = socket.copiesWrites;
    this.#socket = socket;
    this.#clock = clock;
  }

  get unsentBytes(): number {
    return this.#socket.unsentBytes;
  }

  get sentBytes(): number | undefined {
    return this.#socket.sentBytes;
  }

  start(handler: ByteStreamHandler): void {
    this.#handler = handler;
    this.#socket.start(this);
    this.#schedulePing();
  }

  write(bytes: Uint8Array): boolean {
    return this.#send(Opcode.binary, [bytes]);
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    return this.#send(Opcode.binary, parts);
  }

  end(): void {
    this.#sendClose(CloseCode.normal, "");
  }

  destroy(error?: Error): void {
    this.#socket.destroy(error);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  onData(chunk: Uint8Array): void {
    const bytes = this.#reader.read(chunk);
    if (bytes.length > 0) this.#handler?.onData(bytes);
    this.#answerPing();
    const { fault, faultCode, isClosed } = this.#reader;
    if (fault !== undefined) this.#sendClose(faultCode, fault.message);
    if (fault !== undefined || isClosed) this.onEnd();
  }

  onDrain(): void {
    this.#isBackedUp = false;
    this.#answerPing();
    this.#handler?.onDrain();
  }

  onEnd(): void {
    if (this.#isInputEnded) return;
    this.#isInputEnded = true;
    if (this.#isOutputEnded) this.#socket.end();
    this.#handler?.onEnd();
  }

  onClose(error: Error | undefined): void {
    this.#stopPings?.();
    this.#handler?.onClose(error ?? this.#reader.fault);
  }

  /** Sends the last frame. The socket ends once the client has closed too (RFC 6455, section 7.1.1). */
  #sendClose(code: number, reason: string): void {
    if (this.#isOutputEnded) return;
    this.#send(Opcode.close, [Uint8Array.of(code >> 8, code), Buffer.from(reason)]);
    this.#isOutputEnded = true;
    if (this.#isInputEnded) this.#socket.end();
  }

  #answerPing(): void {
    const { ping } = this.#reader;
    if (ping === undefined || this.#isBackedUp) return;
    this.#reader.ping = undefined;
    this.#send(Opcode.pong, [ping]);
  }

  #schedulePing(): void {
    const ping = (): void => {
      if (!this.#isBackedUp) this.#send(Opcode.ping, []);
      this.#schedulePing();
    };
    this.#stopPings = this.#clock.after(pingIntervalMs, ping, { background: true });
  }

  #send(opcode: number, parts: readonly Uint8Array[]): boolean {
    if (this.#isOutputEnded) return true;
    const size = parts.reduce((sum, part) => sum + part.length, 0);
    const hasCapacity = this.#socket.writeAll([frameHeader(opcode, size), ...parts]);
    this.#isBackedUp ||= !hasCapacity;
    return hasCapacity;
  }
}

/** Encodes the header of an unfragmented frame. A server does not mask its frames. */
function frameHeader(opcode: number, size: number): Uint8Array {
  const first = 0x80 | opcode;
  if (size < 126) return Uint8Array.of(first, size);
  if (size < 65_536) return Uint8Array.of(first, 126, size >> 8, size);
  return Uint8Array.of(first, 127, 0, 0, 0, size / 2 ** 32, size >> 24, size >> 16, size >> 8, size);
}
