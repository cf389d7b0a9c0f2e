import type { Writer } from "@pipit/codec";
import {
  frameHeaderBytes,
  defaultMaxFrameBytes,
  defaultWindowBytes,
  Flag,
  FrameType,
  putFrameHeader,
} from "./frames.ts";
import type { BodyEnd, Http2Stream, Unsent } from "./http2-stream.ts";

/** Largest DATA frame sent, so that frames of other streams do not wait long. */
const maxSentFrameBytes = 64 * 1024;

/** Largest message, in bytes, that does not wait for long messages. */
const maxShortBytes = 64 * 1024;

/** The pooled buffer of each queued message that is a view of one. */
const buffers = new WeakMap<Uint8Array, Writer>();

/**
 * Queues DATA that is blocked by flow control or too long for the write buffer. Long messages are sent one after the
 * other, so that the receiver holds few partial messages. Their frames alternate with those of short messages. Small
 * messages that fit the flow-control windows bypass the queue.
 */
export class DataQueue {
  /** The connection's send window, in bytes. */
  connectionWindow: number = defaultWindowBytes;
  /** The peer's SETTINGS_MAX_FRAME_SIZE. */
  maxFrameBytes: number = defaultMaxFrameBytes;
  /** Total bytes of DATA that wait in the queue to be sent. */
  heldBytes = 0;
  /** The part of {@link heldBytes} that belongs to single replies, and not to streams whose reader may pause. */
  replyBytes = 0;
  /** The part of {@link replyBytes} whose stream window is open, so that it waits for the connection. */
  creditedReplyBytes = 0;
  /** Total number of DATA frames dequeued for sending so far. */
  takenFrames = 0;
  /** Streams with an open stream window whose next message is long, in sending order. */
  readonly #long = new Set<Http2Stream>();
  /** Streams with an open stream window whose next message is short, in sending order. */
  readonly #short = new Set<Http2Stream>();
  readonly #onSent: (stream: Http2Stream, end: BodyEnd | undefined) => void;

  /** Creates the DATA queue. `onSent` is called when a stream has no queued data left, to send any trailers. */
  constructor(onSent: (stream: Http2Stream, end: BodyEnd | undefined) => void) {
    this.#onSent = onSent;
  }

  /** Whether a queued DATA frame can be sent now, within the connection's and its stream's flow-control windows. */
  get isReady(): boolean {
    return this.#long.size + this.#short.size > 0 && this.connectionWindow > 0;
  }

  /** Queues at least one byte for a stream. The queue takes ownership of `data`, and of the buffer that it views. */
  add(stream: Http2Stream, data: Uint8Array, buffer?: Writer): void {
    if (buffer !== undefined) buffers.set(data, buffer);
    const unsent = (stream.unsent ??= { parts: [], offset: 0, bytes: 0, creditedBytes: 0, end: undefined });
    unsent.parts.push(data);
    unsent.bytes += data.length;
    this.#hold(stream, data.length);
    this.onWindow(stream);
  }

  /** Updates whether a stream's queued DATA is eligible for sending. Call when its send window has changed. */
  onWindow(stream: Http2Stream): void {
    const { unsent } = stream;
    if (unsent !== undefined && !stream.isPausable) this.#setCredited(unsent, stream.sendWindow > 0 ? unsent.bytes : 0);
    const message = unsent?.parts[0];
    // SETTINGS can shrink a window.
    if (message === undefined || stream.sendWindow <= 0) this.#unschedule(stream);
    else (message.length > maxShortBytes ? this.#long : this.#short).add(stream);
  }

  /** Discards the queued data of a closed stream. */
  drop(stream: Http2Stream): void {
    if (stream.unsent === undefined) return;
    this.#hold(stream, -stream.unsent.bytes);
    this.#setCredited(stream.unsent, 0);
    stream.unsent = undefined;
    this.#unschedule(stream);
  }

  /**
   * Appends the next DATA frame to `output`, as its header and a view of the data. Returns the frame's size.
   *
   * @param spent receives the pooled buffer of a message that ends, which can be reused once `output` is sent
   */
  take(output: Uint8Array[], spent: Writer[]): number {
    const isShortNext = this.#long.size === 0 || (this.#short.size > 0 && this.takenFrames % 2 === 0);
    const [stream] = isShortNext ? this.#short : this.#long;
    const unsent = stream?.unsent;
    const part = unsent?.parts[0];
    if (stream === undefined || unsent === undefined || part === undefined)
      throw new Error("Internal error: the HTTP/2 DATA queue was read while it had no frame to send");
    const { offset } = unsent;
    const maxBytes = Math.min(maxSentFrameBytes, this.maxFrameBytes, this.connectionWindow, stream.sendWindow);
    const size = Math.min(part.length - offset, maxBytes);
    const isLast = size === unsent.bytes;
    const endsStream = isLast && unsent.end !== undefined && unsent.end.trailers === undefined;
    // From Node's pool: a buffer of its own would cost more than all else here.
    const header = Buffer.allocUnsafe(frameHeaderBytes);
    const view = new DataView(header.buffer, header.byteOffset, frameHeaderBytes);
    putFrameHeader(view, 0, size, FrameType.data, endsStream ? Flag.endStream : 0, stream.id);
    output.push(header, part.subarray(offset, offset + size));
    this.#count(stream, unsent, size);
    if (offset + size === part.length) {
      this.#unschedule(stream);
      const buffer = buffers.get(part);
      if (buffer !== undefined) spent.push(buffer);
    }
    if (isLast) this.#onSent(stream, unsent.end);
    else this.onWindow(stream);
    return frameHeaderBytes + size;
  }

  #unschedule(stream: Http2Stream): void {
    if (!this.#long.delete(stream)) this.#short.delete(stream);
  }

  #hold(stream: Http2Stream, bytes: number): void {
    this.heldBytes += bytes;
    if (!stream.isPausable) this.replyBytes += bytes;
  }

  #setCredited(unsent: Unsent, bytes: number): void {
    this.creditedReplyBytes += bytes - unsent.creditedBytes;
    unsent.creditedBytes = bytes;
  }

  #count(stream: Http2Stream, unsent: Unsent, size: number): void {
    stream.sendWindow -= size;
    this.connectionWindow -= size;
    this.#hold(stream, -size);
    unsent.bytes -= size;
    unsent.offset += size;
    if (unsent.offset === unsent.parts[0]?.length) {
      unsent.parts.shift();
      unsent.offset = 0;
    }
    if (unsent.bytes === 0) {
      this.#setCredited(unsent, 0);
      stream.unsent = undefined;
    }
    this.takenFrames++;
  }
}
