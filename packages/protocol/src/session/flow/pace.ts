/*
 * Limits the bulk data (long messages and items) in flight: written to the socket but not yet read by the peer. Kernel
 * buffers hold megabytes on a fast path, and later small frames must wait behind them. The socket does not report how
 * much is buffered, so a ping (a "mark") follows the bulk data, and its pong shows that the peer has read the data.
 *
 * Without small messages, bulk data delays nobody, so the limit is large and a busy peer always has enough to read.
 * With small messages, the limit is twice the bandwidth-delay product, as in BBR (Cardwell et al., "BBR:
 * Congestion-Based Congestion Control", ACM Queue 14, 2016). Marks measure both factors. Bandwidth is BBR's delivery
 * rate: the bytes acknowledged since the last acknowledgement before the mark, divided by the time since then. The
 * limit starts small, can double in each round trip, and falls with the measured bandwidth.
 *
 * A mark behind queued data also measures the queue. So when the minimum round trip is stale, sending pauses until
 * nothing is in flight, and the next round trip is measured behind one chunk. Otherwise the limit would follow its own
 * queue, and double every ten seconds.
 */

/** The minimum limit for bulk data in flight: a few chunks. */
const minBytes = 256 * 1024;

/** The limit while there are no small messages: about the size of the kernel's buffers. */
const aloneBytes = 4 * 1024 * 1024;

/** The maximum size of one write, without and with concurrent small messages. */
export const maxWriteBytesAlone: number = 1024 * 1024;
const maxWriteBytesShared = 256 * 1024;

/** After this much bulk data without a small message, none is expected. Tens of milliseconds on a fast path. */
const recentBytes = 64 * 1024 * 1024;

/** The maximum limit for bulk data in flight: 2 · 100 MB/s · 80 ms. */
const maxBytes = 16 * 1024 * 1024;

/** The minimum number of bytes between two marks. */
const minMarkBytes = 128 * 1024;

/** The maximum number of marks in flight when the limit is reached. */
const marksPerWindow = 4;

/** The limit as a multiple of the bandwidth-delay product. */
const gain = 2;

/** The highest bandwidth estimate decays by this factor with each sample. */
const rateMemory = 0.9;

/** How long the shortest round trip stays valid, in milliseconds, as in BBR. */
const roundTripMemoryMs = 10_000;

/** The minimum round trip in milliseconds, since a coarse clock may measure 0. Loopback takes about 0.02. */
const minRoundTripMs = 0.01;

/** A ping that was written after bulk data. */
interface Mark {
  readonly number: number;
  /** Bytes of bulk data written before the mark. */
  readonly sentBytes: number;
  /** Bytes acknowledged when the mark was created. */
  readonly arrivedBytes: number;
  readonly madeAtMs: number;
  /** When `arrivedBytes` were acknowledged; or, if nothing was in flight, when the next bytes were written. */
  readonly arrivedAtMs: number;
  /** Whether nothing was in flight before this mark's data, so that its round trip includes no queueing. */
  readonly isClean: boolean;
}

/** Limits the bulk data that one connection has in flight. Single-frame requests and replies do not count. */
export class Pace {
  #sentBytes = 0;
  #arrivedBytes = 0;
  /** `#sentBytes` when the last mark was made. */
  #markedBytes = 0;
  /** When the last mark was acknowledged, or when sending resumed after a pause. */
  #arrivedAtMs = 0;
  /** Whether nothing is in flight: no mark is outstanding, and nothing was sent since the last acknowledgement. */
  #rests = true;
  /** The limit while small messages share the connection. */
  #productBytes = minBytes;
  /** `#sentBytes` when a small message was last sent. */
  #smallAtBytes = Number.NEGATIVE_INFINITY;
  #bytesPerMs = 0;
  #roundTripMs = Number.POSITIVE_INFINITY;
  #roundTripAtMs = 0;
  /** Whether the next mark measures the round trip without queueing, and is due at once. */
  #measures = false;
  /** Whether sending is paused until nothing is in flight. */
  #empties = false;
  #marks: Mark[] = [];
  #nextNumber = 0;

  /** Bytes that may be sent before the next acknowledgement. Any positive value allows one more chunk or item. */
  get roomBytes(): number {
    return this.#empties ? 0 : this.#windowBytes() - (this.#sentBytes - this.#arrivedBytes);
  }

  /** The maximum size of one write, behind which a small message would have to wait. */
  get maxWriteBytes(): number {
    return this.isAlone ? maxWriteBytesAlone : maxWriteBytesShared;
  }

  /** Whether the connection carries only bulk: no small message was sent for a while. */
  get isAlone(): boolean {
    return this.#sentBytes - this.#smallAtBytes > recentBytes;
  }

  #windowBytes(): number {
    return this.isAlone ? Math.max(aloneBytes, this.#productBytes) : this.#productBytes;
  }

  /**
   * Whether to send a mark now. Check it after each send and each change of the limit, so that a connection at its
   * limit always has a mark in flight whose acknowledgement unblocks it.
   */
  get isMarkDue(): boolean {
    const unmarkedBytes = this.#sentBytes - this.#markedBytes;
    if (this.#measures || (this.#empties && this.#marks.length === 0)) return unmarkedBytes > 0;
    return unmarkedBytes >= Math.max(minMarkBytes, this.#windowBytes() / marksPerWindow);
  }

  /** Number of the last mark; {@link noMark} before the first. */
  get lastMark(): number {
    return (this.#nextNumber - 1) >>> 0;
  }

  /** Records that a single-frame request or reply was sent. */
  small(): void {
    this.#smallAtBytes = this.#sentBytes;
  }

  /** Records sent bulk data. Reads the clock only if nothing was in flight. */
  sent(bytes: number, clock: { nowMs(): number }): void {
    this.#sentBytes += bytes;
    if (!this.#rests) return;
    this.#rests = false;
    this.#arrivedAtMs = clock.nowMs();
    this.#measures = this.#isOld(this.#arrivedAtMs);
  }

  /** Marks the current position in the sent data. Returns the mark's number, below 2³². */
  mark(nowMs: number): number {
    const number = this.#nextNumber;
    this.#nextNumber = (number + 1) >>> 0;
    this.#markedBytes = this.#sentBytes;
    this.#marks.push({
      number,
      sentBytes: this.#sentBytes,
      arrivedBytes: this.#arrivedBytes,
      madeAtMs: nowMs,
      arrivedAtMs: this.#arrivedAtMs,
      isClean: this.#measures,
    });
    this.#measures = false;
    return number;
  }

  /** Acknowledges a mark and all earlier marks. Unknown numbers are ignored. */
  returned(number: number, nowMs: number): void {
    const index = this.#marks.findIndex((mark) => mark.number === number);
    const mark = this.#marks[index];
    if (mark === undefined) return;
    this.#marks.splice(0, index + 1);
    this.#arrivedBytes = mark.sentBytes;
    this.#arrivedAtMs = nowMs;
    const tookMs = Math.max(minRoundTripMs, nowMs - mark.madeAtMs);
    if (tookMs <= this.#roundTripMs || mark.isClean) {
      this.#roundTripMs = tookMs;
      this.#roundTripAtMs = nowMs;
    }
    this.#empties = this.#isOld(nowMs) && this.#arrivedBytes < this.#sentBytes;
    this.#rests = this.#marks.length === 0 && !this.#empties;
    // Uses the time since the previous acknowledgement. In a long turn, the peer read these bytes long before the mark
    // was sent, so the mark's own round trip would overestimate the bandwidth several times.
    const sample = (mark.sentBytes - mark.arrivedBytes) / Math.max(minRoundTripMs, nowMs - mark.arrivedAtMs);
    this.#bytesPerMs = Math.max(sample, this.#bytesPerMs * rateMemory);
    const product = gain * this.#bytesPerMs * this.#roundTripMs;
    this.#productBytes = Math.min(maxBytes, Math.max(minBytes, Math.floor(product)));
  }

  #isOld(nowMs: number): boolean {
    return nowMs - this.#roundTripAtMs > roundTripMemoryMs;
  }
}
