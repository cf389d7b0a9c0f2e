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

/** The lower bound of the limit on bulk data (stream items, large messages) in flight: a few 64 KiB chunks. */
const minBytes = 256 * 1024;

/** The limit on bulk data in flight while no small calls share the connection: about the kernel's buffer size. */
const aloneBytes = 4 * 1024 * 1024;

/** The maximum size of one socket write of bulk data while no small calls share the connection. */
export const maxWriteBytesAlone: number = 1024 * 1024;
const maxWriteBytesShared = 256 * 1024;

/** After this many bytes of bulk data without a small call, sending is tuned for throughput instead of latency. */
const recentBytes = 64 * 1024 * 1024;

/** The cap on bulk data (stream items, large messages) in flight: enough for twice 100 MB/s at an 80 ms round trip. */
const maxBytes = 16 * 1024 * 1024;

/** The minimum number of bytes sent between two pacing pings, which measure how much the peer has read. */
const minMarkBytes = 128 * 1024;

/** How many pacing pings, which measure what the peer has read, are sent per full window of in-flight data. */
const marksPerWindow = 4;

/** The limit on bulk data in flight, as a multiple of the bandwidth-delay product. */
const gain = 2;

/** Decay factor of the bandwidth estimate, which is the maximum of a new sample and the decayed previous estimate. */
const rateMemory = 0.9;

/** How long the minimum measured round-trip time stays valid, in milliseconds, as in BBR. */
const roundTripMemoryMs = 10_000;

/** The minimum round trip in milliseconds, since a coarse clock may measure 0. Loopback takes about 0.02. */
const minRoundTripMs = 0.01;

/** A pacing ping, sent after bulk data. Its pong shows that the peer has read the data, and measures bandwidth. */
interface Mark {
  readonly number: number;
  /** Total bytes of bulk data written to the connection before this pacing ping. */
  readonly sentBytes: number;
  /** Total bytes of bulk data that the peer had acknowledged when this pacing ping was created. */
  readonly arrivedBytes: number;
  readonly madeAtMs: number;
  /** When the interval began over which this ping measures bandwidth: at the previous pong, or when sending resumed. */
  readonly arrivedAtMs: number;
  /** Whether this ping was sent on an otherwise idle connection, so that its round-trip time includes no queueing. */
  readonly isClean: boolean;
}

/** Limits a connection's bulk data (stream items, large messages) in flight, so that small calls are not delayed. */
export class Pace {
  #sentBytes = 0;
  #arrivedBytes = 0;
  /** Total bytes of stream items and large messages sent before the last ping that checks what the peer has read. */
  #markedBytes = 0;
  /** When the last pacing ping was answered, or when sending resumed after a pause. */
  #arrivedAtMs = 0;
  /** Whether no bulk data is in flight: all pacing pings are answered, and nothing was sent since. */
  #rests = true;
  /** The limit on bulk data in flight while small calls share the connection: twice the bandwidth-delay product. */
  #productBytes = minBytes;
  /** Total bytes of bulk data that had been sent when the last small (single-frame) request or reply was sent. */
  #smallAtBytes = Number.NEGATIVE_INFINITY;
  #bytesPerMs = 0;
  #roundTripMs = Number.POSITIVE_INFINITY;
  #roundTripAtMs = 0;
  /** Whether to send a ping right after the next data, to measure the round-trip time while no data is queued. */
  #measures = false;
  /** Whether bulk sending is paused until nothing is in flight, so that the round-trip time can be measured again. */
  #empties = false;
  #marks: Mark[] = [];
  #nextNumber = 0;

  /** Bulk bytes that may be sent before the next acknowledgement. Any positive value allows one more chunk or item. */
  get roomBytes(): number {
    return this.#empties ? 0 : this.#windowBytes() - (this.#sentBytes - this.#arrivedBytes);
  }

  /** The maximum size of one socket write of bulk data. It is limited because small messages wait behind the write. */
  get maxWriteBytes(): number {
    return this.isAlone ? maxWriteBytesAlone : maxWriteBytesShared;
  }

  /** Whether the connection carries only bulk data: no small request or reply was sent during the last 64 MiB. */
  get isAlone(): boolean {
    return this.#sentBytes - this.#smallAtBytes > recentBytes;
  }

  #windowBytes(): number {
    return this.isAlone ? Math.max(aloneBytes, this.#productBytes) : this.#productBytes;
  }

  /**
   * Whether to send a ping now, whose pong acknowledges the data sent so far. Check after each send and each change of
   * the limit on data in flight, so that a connection blocked by the limit always awaits a pong that unblocks it.
   */
  get isMarkDue(): boolean {
    const unmarkedBytes = this.#sentBytes - this.#markedBytes;
    if (this.#measures || (this.#empties && this.#marks.length === 0)) return unmarkedBytes > 0;
    return unmarkedBytes >= Math.max(minMarkBytes, this.#windowBytes() / marksPerWindow);
  }

  /** Sequence number of the last ping sent to learn how much the peer has read; {@link noMark} if there was none. */
  get lastMark(): number {
    return (this.#nextNumber - 1) >>> 0;
  }

  /** Records that a small request or reply was sent, so that bulk data in flight is limited to keep latency low. */
  small(): void {
    this.#smallAtBytes = this.#sentBytes;
  }

  /** Counts sent bytes of stream items or large messages as in flight. Reads the clock only if none were before. */
  sent(bytes: number, clock: { nowMs(): number }): void {
    this.#sentBytes += bytes;
    if (!this.#rests) return;
    this.#rests = false;
    this.#arrivedAtMs = clock.nowMs();
    this.#measures = this.#isOld(this.#arrivedAtMs);
  }

  /** Records a ping whose pong will acknowledge all data sent so far. Returns its 32-bit sequence number. */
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

  /** Handles the pong of ping `number`, if known: marks earlier data as read, and updates the in-flight limit. */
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
