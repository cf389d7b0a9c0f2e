/*
 * Divides a connection's receive window among its streams. A paused reader leaves its whole window unread, so stream
 * windows together grow into only a part of the connection's, and the rest stays free for other streams.
 */

/** The fraction of the connection's window by which the windows of its streams may grow in total. */
const totalFraction = 3 / 4;

/** The same for streams whose readers have not shown that they keep up, such as new ones. */
const unprovenFraction = 1 / 4;

/** A stream without unread items gives up its share this many milliseconds after its last window update. */
const idleMs = 2000;

/** The part of a stream's state that {@link WindowShares} reads. */
export interface SharingStream {
  readonly renewedAtMs: number;
  readonly unconsumed: number;
}

/** Counts the bytes by which the windows of a connection's active streams exceed the initial window. */
export class WindowShares {
  readonly #connectionBytes: number;
  readonly #shares = new Map<SharingStream, number>();
  #totalBytes = 0;
  #sweptAtMs: number = Number.NEGATIVE_INFINITY;

  constructor(connectionBytes: number) {
    this.#connectionBytes = connectionBytes;
  }

  /**
   * The most bytes by which a stream's window should exceed the initial window. That is only a part of what the other
   * streams have left, so that later streams can grow too, and busy streams converge on equal shares.
   */
  limitOf(stream: SharingStream, isReaderFast: boolean): number {
    const othersBytes = this.#totalBytes - (this.#shares.get(stream) ?? 0);
    const leftBytes = this.#connectionBytes * (isReaderFast ? totalFraction : unprovenFraction) - othersBytes;
    return Math.max(0, Math.floor(isReaderFast ? (leftBytes * 2) / 3 : leftBytes / 2));
  }

  set(stream: SharingStream, bytes: number): void {
    this.#totalBytes += bytes - (this.#shares.get(stream) ?? 0);
    if (bytes > 0) this.#shares.set(stream, bytes);
    else this.#shares.delete(stream);
  }

  /** Stops counting idle streams, such as subscriptions, which would otherwise keep all other windows small. */
  dropIdle(nowMs: number): void {
    if (nowMs - this.#sweptAtMs < idleMs) return;
    this.#sweptAtMs = nowMs;
    for (const stream of this.#shares.keys()) {
      if (stream.unconsumed === 0 && nowMs - stream.renewedAtMs >= idleMs) this.set(stream, 0);
    }
  }
}
