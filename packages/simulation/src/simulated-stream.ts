import { type ByteStream, type ByteStreamHandler, RpcError, type StreamPeer } from "@pipit/core";
import { Queue } from "@pipit/core/internal";
import type { Packet } from "./simulated-wire.ts";

/** Backpressure threshold for `write`: Node's default for sockets since version 22. */
const highWaterMarkBytes = 65_536;
/** Maximum size of one read, as in Node. */
const maxReadBytes = 65_536;

/** The functions and settings that a simulated socket needs from its process and its connection. */
export interface StreamEnvironment {
  /** Sends a packet to the peer. */
  readonly send: (packet: Packet) => void;
  /** Drops the packets that were sent and have not arrived. */
  readonly dropSent: () => void;
  /** Runs the application callback `fn` in a new event loop iteration. Deferred while the process is frozen. */
  readonly turn: (fn: () => void) => void;
  /** Runs the application callback `fn` now or, if the simulated process is suspended, when it resumes. */
  readonly run: (fn: () => void) => void;
  readonly isFrozen: () => boolean;
  /** Returns the maximum size of the next data packet, in bytes. */
  readonly pieceBytes: () => number;
  /** Whether several received packets may be read as one chunk. */
  readonly joinsReads: boolean;
  /** The TCP window: bytes that both kernels buffer together before the sender sees backpressure. */
  readonly windowBytes: number;
  /** Whether written bytes are copied, so that the writer may reuse the memory. */
  readonly copiesWrites: boolean;
}

/**
 * One end of a simulated connection: a socket with its kernel buffers. It loses data where Linux TCP does: closing with
 * unread input resets the connection, and a reset discards unread data.
 */
export class SimulatedStream implements ByteStream {
  readonly peer: StreamPeer;
  readonly copiesWrites: boolean;
  readonly #environment: StreamEnvironment;
  #handler: ByteStreamHandler | undefined;

  // Sending.
  #unsent = new Queue<Uint8Array>();
  /** How many bytes of the first unsent array have been sent. */
  #firstOffset = 0;
  #unsentBytes = 0;
  /** Bytes that were sent and that the peer's application has not read. */
  #inFlightBytes = 0;
  #needsDrain = false;
  #isEnding = false;
  #isFinSent = false;

  // Receiving.
  #inbox = new Queue<Uint8Array>();
  #unacknowledgedBytes = 0;
  #isFinReceived = false;
  #isEndReported = false;
  #isPaused = false;
  #isReadingStopped = false;

  #isClosed = false;
  #closeError: Error | undefined;

  constructor(peer: StreamPeer, environment: StreamEnvironment) {
    this.peer = peer;
    this.copiesWrites = environment.copiesWrites;
    this.#environment = environment;
  }

  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** Whether the application, or the network, has closed this end. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  start(handler: ByteStreamHandler): void {
    if (this.#handler !== undefined) throw new Error("The stream has already been started");
    this.#handler = handler;
    if (this.#isClosed) this.#reportClose();
    else this.wake();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isClosed || this.#isEnding || bytes.byteLength === 0) return true;
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.byteLength;
    return this.#afterWrite();
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    if (this.#isClosed || this.#isEnding) return true;
    for (const part of parts) {
      this.#unsent.push(part);
      this.#unsentBytes += part.byteLength;
    }
    return this.#afterWrite();
  }

  end(): void {
    if (this.#isClosed || this.#isEnding) return;
    this.#isEnding = true;
    this.#sendUnsent();
  }

  destroy(error?: Error): void {
    if (this.#isClosed) return;
    if (this.#inbox.length > 0) {
      this.#environment.dropSent();
      this.#environment.send({ type: "reset" });
    } else if (!this.#isFinSent) {
      this.#environment.send({ type: "fin" });
    }
    this.#close(error);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.wake();
  }

  /** Stops the application from reading, even if it calls `resume`, until this is called with false. */
  stopReading(stopped: boolean): void {
    this.#isReadingStopped = stopped;
    if (!stopped) this.wake();
  }

  /** Schedules a read of the received data in a new event loop turn. */
  wake(): void {
    if (this.#inbox.length > 0 || this.#isFinReceived) this.#environment.turn(() => this.#read());
  }

  /** Handles a packet from the peer. */
  receive(packet: Packet): void {
    if (packet.type === "reset") return this.reset();
    if (this.#isClosed) {
      if (packet.type === "data") this.#environment.send({ type: "reset" });
      return;
    }
    switch (packet.type) {
      case "data":
        this.#inbox.push(packet.bytes);
        this.#environment.run(() => this.#read());
        break;
      case "fin":
        this.#isFinReceived = true;
        this.#environment.run(() => this.#read());
        break;
      case "read":
        this.#inFlightBytes -= packet.count;
        this.#sendUnsent();
        break;
      default:
        packet satisfies never;
    }
  }

  /** Handles a reset: received data that was not read is lost. */
  reset(): void {
    if (this.#isClosed) return;
    this.#inbox = new Queue();
    this.#close(new RpcError("unavailable", `The connection to ${this.peer.address} was reset by the peer`));
  }

  #afterWrite(): boolean {
    this.#sendUnsent();
    if (this.#unsentBytes < highWaterMarkBytes) return true;
    this.#needsDrain = true;
    return false;
  }

  /** Sends as many buffered bytes to the peer as the simulated TCP window allows. */
  #sendUnsent(): void {
    const { pieceBytes, windowBytes, send } = this.#environment;
    while (this.#unsent.length > 0) {
      const first = (this.#unsent.peek() as Uint8Array).subarray(this.#firstOffset);
      const availableBytes = windowBytes - this.#inFlightBytes;
      if (availableBytes <= 0 && first.byteLength > 0) return;
      const count = Math.min(first.byteLength, availableBytes, pieceBytes());
      this.#firstOffset = count === first.byteLength ? 0 : this.#firstOffset + count;
      if (count === first.byteLength) this.#unsent.shift();
      if (count === 0) continue;
      this.#unsentBytes -= count;
      this.#inFlightBytes += count;
      const taken = first.subarray(0, count);
      send({ type: "data", bytes: this.copiesWrites ? new Uint8Array(taken) : taken });
    }
    if (this.#needsDrain) this.#environment.turn(() => this.#reportDrain());
    if (this.#isEnding && !this.#isFinSent) {
      this.#isFinSent = true;
      send({ type: "fin" });
      this.#closeIfBothEnded();
    }
  }

  #read(): void {
    while (this.#mayRead() && this.#inbox.length > 0) {
      const chunk = this.#shiftChunk();
      this.#acknowledgeRead(chunk.byteLength);
      if (this.#handler !== undefined) deliver(chunk, this.#handler);
    }
    if (this.#isFinReceived && !this.#isEndReported && this.#inbox.length === 0 && this.#mayRead()) {
      this.#isEndReported = true;
      this.#handler?.onEnd();
      this.#closeIfBothEnded();
    }
  }

  /** Sends a window update once a quarter of the window is read, to avoid silly window syndrome (RFC 813). */
  #acknowledgeRead(count: number): void {
    this.#unacknowledgedBytes += count;
    if (this.#unacknowledgedBytes * 4 < this.#environment.windowBytes) return;
    this.#environment.send({ type: "read", count: this.#unacknowledgedBytes });
    this.#unacknowledgedBytes = 0;
  }

  #mayRead(): boolean {
    if (this.#handler === undefined || this.#isClosed) return false;
    return !this.#isPaused && !this.#isReadingStopped && !this.#environment.isFrozen();
  }

  #shiftChunk(): Uint8Array {
    const first = this.#inbox.shift() as Uint8Array;
    if (!this.#environment.joinsReads || this.#inbox.length === 0) return first;
    const pieces = [first];
    let sizeBytes = first.byteLength;
    for (let next = this.#inbox.peek(); next !== undefined; next = this.#inbox.peek()) {
      if (sizeBytes + next.byteLength > maxReadBytes) break;
      pieces.push(next);
      sizeBytes += next.byteLength;
      this.#inbox.shift();
    }
    return pieces.length === 1 ? first : concatenate(pieces, sizeBytes);
  }

  #reportDrain(): void {
    if (this.#isClosed || !this.#needsDrain || this.#unsentBytes > 0) return;
    this.#needsDrain = false;
    this.#handler?.onDrain();
  }

  #closeIfBothEnded(): void {
    if (this.#isEndReported && this.#isFinSent) this.#close(undefined);
  }

  #close(error: Error | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#closeError = error;
    this.#unsent = new Queue();
    this.#unsentBytes = 0;
    if (this.#handler !== undefined) this.#reportClose();
  }

  #reportClose(): void {
    this.#environment.turn(() => this.#handler?.onClose(this.#closeError));
  }
}

function concatenate(pieces: readonly Uint8Array[], sizeBytes: number): Uint8Array {
  const joined = new Uint8Array(sizeBytes);
  let at = 0;
  for (const piece of pieces) {
    joined.set(piece, at);
    at += piece.byteLength;
  }
  return joined;
}

/**
 * Passes received bytes to a stream's handler. If the handler has `onBorrowed` (bytes valid only during the call), it
 * gets a `Buffer`, as over TCP, that is overwritten afterwards, so that keeping a view of it fails in tests too.
 */
function deliver(chunk: Uint8Array, handler: ByteStreamHandler): void {
  if (handler.onBorrowed === undefined) return handler.onData(chunk);
  const NodeBuffer = globalThis.Buffer as typeof Buffer | undefined;
  const borrowed = NodeBuffer?.allocUnsafeSlow(chunk.length) ?? new Uint8Array(chunk.length);
  borrowed.set(chunk);
  handler.onBorrowed(borrowed);
  borrowed.fill(0xff);
}
