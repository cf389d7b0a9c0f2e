import { concatBytes, copyBytes } from "@pipit/codec/internal";
import type { ByteStream, ByteStreamHandler, StreamPeer } from "@pipit/core";

/** Callbacks that inspect the first bytes of a connection, to choose the protocol that will handle it. */
export interface Peek {
  /** Called after each read with all bytes received so far, until the stream is ended or a protocol takes it over. */
  onFirst(bytes: Uint8Array): void;
  /** Called if the stream closes before a protocol has taken it over. */
  onEarlyClose(): void;
}

/** A byte stream whose first bytes are buffered for protocol detection, then replayed to the chosen protocol. */
export class PeekedStream implements ByteStream, ByteStreamHandler {
  readonly #stream: ByteStream;
  readonly #peek: Peek;
  #first: Uint8Array = new Uint8Array(0);
  #owner: ByteStreamHandler | undefined;
  #isEnded = false;

  constructor(stream: ByteStream, peek: Peek) {
    this.#stream = stream;
    this.#peek = peek;
  }

  /** Starts reading the stream, and passes its first bytes to {@link Peek.onFirst} for protocol detection. */
  open(): void {
    this.#stream.start(this);
  }

  /** Passes the buffered first bytes to the chosen protocol. Call it from a stream event, or from the event loop. */
  replay(): void {
    const first = this.#first;
    this.#first = new Uint8Array(0);
    if (first.length > 0) this.#owner?.onData(first);
  }

  // For the owner.

  get peer(): StreamPeer {
    return this.#stream.peer;
  }

  get sentBytes(): number | undefined {
    return this.#stream.sentBytes;
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes;
  }

  get copiesWrites(): boolean | undefined {
    return this.#stream.copiesWrites;
  }

  start(handler: ByteStreamHandler): void {
    this.#owner = handler;
  }

  write(bytes: Uint8Array): boolean {
    return this.#stream.write(bytes);
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    return this.#stream.writeAll(parts);
  }

  end(): void {
    this.#isEnded = true;
    this.#stream.end();
  }

  destroy(error?: Error): void {
    this.#stream.destroy(error);
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  ref(): void {
    this.#stream.ref?.();
  }

  unref(): void {
    this.#stream.unref?.();
  }

  detach(): object | undefined {
    return this.#stream.detach?.();
  }

  // Events of the underlying stream.

  onData(chunk: Uint8Array): void {
    if (this.#owner !== undefined) return this.#owner.onData(chunk);
    // Collecting the body of a request that has been answered would take quadratic time.
    if (this.#isEnded) return;
    this.#first = concatBytes(this.#first, chunk);
    this.#peek.onFirst(this.#first);
  }

  onBorrowed(chunk: Uint8Array): void {
    if (this.#owner?.onBorrowed === undefined) this.onData(copyBytes(chunk));
    else this.#owner.onBorrowed(chunk);
  }

  onDrain(): void {
    this.#owner?.onDrain();
  }

  onEnd(): void {
    if (this.#owner === undefined) this.#stream.end();
    else this.#owner.onEnd();
  }

  onClose(error: Error | undefined): void {
    if (this.#owner === undefined) this.#peek.onEarlyClose();
    else this.#owner.onClose(error);
  }
}
