import type { Socket } from "node:net";
import { type ByteStream, type ByteStreamHandler, RpcError, type StreamPeer, systemClock } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { isNode } from "../support/builtin.ts";
import { freeMemory } from "./free-memory.ts";
import { streamError } from "../support/node-error.ts";
import type { SharedReads } from "./shared-reads.ts";

/**
 * With this many unsent bytes `write` returns false. Higher than Node 20's own limit of 16 KiB, so that a burst of small flushes does not
 * reach it.
 */
const highWaterMarkBytes = 65_536;

/**
 * The memory of reads of at least this size is freed as soon as they are handled: copying what must be kept costs less than garbage
 * collection.
 */
const minFreedBytes = 16_384;

/** A connected socket (TCP, TLS or Unix) as a {@link ByteStream}. The stream owns the socket. */
export class TcpStream implements ByteStream {
  readonly peer: StreamPeer;
  /** True for plain sockets: the kernel copies the bytes at once. With TLS they may still be read later. */
  readonly copiesWrites: boolean;
  readonly #socket: Socket;
  readonly #reads: SharedReads | undefined;
  #handler: ByteStreamHandler | undefined;
  /** Whether `write` has returned false, so that `onDrain` must be called. */
  #owesDrain = false;
  /** Whether later writes are dropped: half-closed, destroyed or broken. */
  #writesDropped = false;
  #isClosed = false;
  /** The error given to `destroy`, which `onClose` gets unchanged. */
  #destroyError: Error | undefined;
  #socketError: Error | undefined;

  /** The shared reads of the socket, if it has them. */
  constructor(socket: Socket, peer: StreamPeer, reads?: SharedReads) {
    this.#socket = socket;
    this.#reads = reads;
    this.peer = peer;
    this.copiesWrites = !("encrypted" in socket);
    // `onClose` reports the error. A TLS socket that received an alert emits an error but stays open, so it is closed here.
    socket.on("error", (error) => {
      this.#socketError ??= error;
      socket.destroy();
    });
    if (socket.closed) this.#onSocketClose();
    else socket.on("close", () => this.#onSocketClose());
  }

  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  start(handler: ByteStreamHandler): void {
    if (this.#handler !== undefined) throw new Error(`The stream to ${this.peer.address} was started already`);
    this.#handler = handler;
    if (this.#isClosed) {
      systemClock.soon(() => this.#reportClose(handler));
      return;
    }
    const socket = this.#socket;
    socket.on("drain", () => this.#onSocketDrain());
    socket.on("end", () => this.#dispatch(passEnd, undefined, handler));
    if (this.#reads === undefined) {
      socket.on("data", (chunk: Uint8Array<ArrayBuffer>) => this.#dispatch(passOn, chunk, handler));
    } else this.#reads.onBytes = (bytes) => this.#dispatch(passBorrowed, bytes, handler);
    socket.resume();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#writesDropped || this.#socket.destroyed) return true;
    return this.#socket.write(bytes) || this.#hasRoom();
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    if (this.#writesDropped || socket.destroyed) return true;
    let accepted = true;
    socket.cork();
    for (const part of parts) accepted = socket.write(part);
    socket.uncork();
    return accepted || this.#hasRoom();
  }

  end(): void {
    this.#writesDropped = true;
    this.#socket.end();
  }

  destroy(error?: Error): void {
    this.#writesDropped = true;
    if (this.#socket.destroyed) return;
    this.#destroyError = error;
    this.#socket.destroy(error);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  ref(): void {
    this.#socket.ref();
  }

  unref(): void {
    this.#socket.unref();
  }

  /**
   * The last error boundary of every protocol. A handler that throws has a bug, which the peer may be able to trigger at
   * will. It costs this connection and a process warning, and not the process.
   */
  #dispatch<T>(pass: (value: T, handler: ByteStreamHandler) => void, value: T, handler: ByteStreamHandler): void {
    try {
      pass(value, handler);
    } catch (error) {
      warn(error);
      this.destroy(
        new RpcError("internal", `Unexpected error on the connection to ${this.peer.address}`, { cause: error }),
      );
    }
  }

  /** `socket.write` returned false by Node's own limit. Whether there is room by ours: */
  #hasRoom(): boolean {
    if (this.#socket.writableLength < highWaterMarkBytes) return true;
    this.#owesDrain = true;
    return false;
  }

  #onSocketDrain(): void {
    if (!this.#owesDrain) return;
    this.#owesDrain = false;
    if (this.#handler !== undefined) this.#dispatch(passDrain, undefined, this.#handler);
  }

  #onSocketClose(): void {
    this.#isClosed = true;
    this.#writesDropped = true;
    if (this.#handler !== undefined) this.#reportClose(this.#handler);
  }

  #reportClose(handler: ByteStreamHandler): void {
    const broken = this.#socketError ?? this.#socket.errored;
    handler.onClose(this.#destroyError ?? (broken ? streamError(this.peer.address, broken) : undefined));
  }
}

function passEnd(_: undefined, handler: ByteStreamHandler): void {
  handler.onEnd();
}

function passDrain(_: undefined, handler: ByteStreamHandler): void {
  handler.onDrain();
}

function passBorrowed(bytes: Uint8Array, handler: ByteStreamHandler): void {
  if (handler.onBorrowed === undefined) handler.onData(Buffer.copyBytesFrom(bytes));
  else handler.onBorrowed(bytes);
}

/** Passes on bytes that the socket read into memory of their own, and frees that if it can. */
function passOn(chunk: Uint8Array<ArrayBuffer>, handler: ByteStreamHandler): void {
  const frees = isNode && chunk.length >= minFreedBytes && chunk.length === chunk.buffer.byteLength;
  if (!frees || handler.onBorrowed === undefined) return handler.onData(chunk);
  handler.onBorrowed(chunk);
  freeMemory(chunk);
}
