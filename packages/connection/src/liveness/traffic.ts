import type { ByteStream, ByteStreamHandler, StreamPeer } from "@pipit/core";

/** Output of this many bytes without any input in between is a burst, which may delay a ping that follows it. */
const burstBytes = 32 * 1024;

/**
 * The byte counters of a connection, for keepalive and stall detection.
 *
 * The buffers of the kernel and of proxies can hold megabytes that already look sent. So a burst of output counts as
 * in flight until the peer answers a ping that was sent after it. Each ping carries the current {@link mark}.
 */
export class Traffic {
  receivedBytes = 0;
  writtenBytes = 0;
  /** Whether this side has paused reading, so that the peer's bytes cannot arrive. */
  isPaused = false;
  /** How often reading has been paused. */
  pauses = 0;
  /** The number of output bursts (32 KiB written with no read in between) so far, modulo 2^16. Pings carry it. */
  mark = 0;
  /** The burst counter ({@link mark}) echoed by the last pong: the peer has read all output up to that burst. */
  acknowledgedMark = 0;
  #writtenAtRead = 0;
  #stream: ByteStream | undefined;

  /** Bytes that the operating system has not accepted yet. */
  get unsentBytes(): number {
    return this.#stream?.unsentBytes ?? 0;
  }

  /** Bytes that the operating system has accepted. */
  get sentBytes(): number {
    return this.#stream?.sentBytes ?? this.writtenBytes - this.unsentBytes;
  }

  /** Whether output is unsent, or may still be in buffers on the way to the peer. */
  get hasBacklog(): boolean {
    return this.unsentBytes > 0 || this.mark !== this.acknowledgedMark || this.#isBurst();
  }

  #isBurst(): boolean {
    return this.writtenBytes - this.#writtenAtRead >= burstBytes;
  }

  /** Returns a stream that forwards to `stream`, and counts its writes and pauses. */
  meter(stream: ByteStream, onPause: () => void): ByteStream {
    this.#stream = stream;
    return new MeteredStream(stream, this, onPause);
  }

  /** Counts received bytes. Call it before they are parsed. */
  countRead(bytes: number): void {
    this.receivedBytes += bytes;
    this.endBurst();
  }

  /** Increments the burst counter ({@link mark}) if 32 KiB or more were written since the last read or ping. */
  endBurst(): void {
    if (this.#isBurst()) this.mark = (this.mark + 1) & 0xffff;
    this.#writtenAtRead = this.writtenBytes;
  }
}

class MeteredStream implements ByteStream {
  readonly copiesWrites: boolean | undefined;
  readonly #stream: ByteStream;
  readonly #traffic: Traffic;
  readonly #onPause: () => void;

  constructor(stream: ByteStream, traffic: Traffic, onPause: () => void) {
    this.copiesWrites = stream.copiesWrites;
    this.#stream = stream;
    this.#traffic = traffic;
    this.#onPause = onPause;
  }

  get peer(): StreamPeer {
    return this.#stream.peer;
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes;
  }

  start(handler: ByteStreamHandler): void {
    this.#stream.start(handler);
  }

  write(bytes: Uint8Array): boolean {
    this.#traffic.writtenBytes += bytes.length;
    return this.#stream.write(bytes);
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    for (const part of parts) this.#traffic.writtenBytes += part.length;
    return this.#stream.writeAll(parts);
  }

  end(): void {
    this.#stream.end();
  }

  destroy(error?: Error): void {
    this.#stream.destroy(error);
  }

  pause(): void {
    this.#traffic.isPaused = true;
    this.#traffic.pauses++;
    this.#stream.pause();
    this.#onPause();
  }

  resume(): void {
    this.#traffic.isPaused = false;
    this.#stream.resume();
  }

  ref(): void {
    this.#stream.ref?.();
  }

  unref(): void {
    this.#stream.unref?.();
  }
}
