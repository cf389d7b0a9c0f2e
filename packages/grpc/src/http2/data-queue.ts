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

/**
 * Queues DATA that is blocked by flow control or too long for the write buffer. Streams send one frame each, in round
 * robin. Small messages that fit the flow-control windows bypass the queue.
 */
export class DataQueue {
  /** The connection's send window, in bytes. */
  connectionWindow: number = defaultWindowBytes;
  /** The peer's SETTINGS_MAX_FRAME_SIZE. */
  maxFrameBytes: number = defaultMaxFrameBytes;
  /** Total bytes of DATA that wait in the queue to be sent. */
  heldBytes = 0;
  /** Total number of DATA frames dequeued for sending so far. */
  takenFrames = 0;
  /** Streams with queued data and an open stream window, in sending order. */
  readonly #ready = new Set<Http2Stream>();
  readonly #onSent: (stream: Http2Stream, end: BodyEnd | undefined) => void;

  /** Creates the DATA queue. `onSent` is called when a stream has no queued data left, to send any trailers. */
  constructor(onSent: (stream: Http2Stream, end: BodyEnd | undefined) => void) {
    this.#onSent = onSent;
  }

  /** Whether a queued DATA frame can be sent now, within the connection's and its stream's flow-control windows. */
  get isReady(): boolean {
    return this.#ready.size > 0 && this.connectionWindow > 0;
  }

  /** Queues at least one byte for a stream. The queue takes ownership of `data`. */
  add(stream: Http2Stream, data: Uint8Array): void {
    const unsent = (stream.unsent ??= { parts: [], offset: 0, bytes: 0, end: undefined });
    unsent.parts.push(data);
    unsent.bytes += data.length;
    this.heldBytes += data.length;
    this.onWindow(stream);
  }

  /** Updates whether a stream's queued DATA is eligible for sending. Call when its send window has changed. */
  onWindow(stream: Http2Stream): void {
    if (stream.unsent !== undefined && stream.sendWindow > 0) this.#ready.add(stream);
    else this.#ready.delete(stream); // SETTINGS can shrink a window
  }

  /** Discards the queued data of a closed stream. */
  drop(stream: Http2Stream): void {
    if (stream.unsent === undefined) return;
    this.heldBytes -= stream.unsent.bytes;
    stream.unsent = undefined;
    this.#ready.delete(stream);
  }

  /** Appends the next DATA frame to `output`, as its header and a view of the data. Returns the frame's size. */
  take(output: Uint8Array[]): number {
    const [stream] = this.#ready;
    const unsent = stream?.unsent;
    const part = unsent?.parts[0];
    if (stream === undefined || unsent === undefined || part === undefined)
      throw new Error("Internal error: the HTTP/2 DATA queue was read while it had no frame to send");
    const { offset } = unsent;
    const maxBytes = Math.min(maxSentFrameBytes, this.maxFrameBytes, this.connectionWindow, stream.sendWindow);
    const size = Math.min(part.length - offset, maxBytes);
    const isLast = size === unsent.bytes;
    const endsStream = isLast && unsent.end !== undefined && unsent.end.trailers === undefined;
    const header = new Uint8Array(frameHeaderBytes);
    putFrameHeader(new DataView(header.buffer), 0, size, FrameType.data, endsStream ? Flag.endStream : 0, stream.id);
    output.push(header, part.subarray(offset, offset + size));
    this.#count(stream, unsent, size);
    this.#ready.delete(stream);
    if (isLast) this.#onSent(stream, unsent.end);
    else this.onWindow(stream);
    return frameHeaderBytes + size;
  }

  #count(stream: Http2Stream, unsent: Unsent, size: number): void {
    stream.sendWindow -= size;
    this.connectionWindow -= size;
    this.heldBytes -= size;
    unsent.bytes -= size;
    unsent.offset += size;
    if (unsent.offset === unsent.parts[0]?.length) {
      unsent.parts.shift();
      unsent.offset = 0;
    }
    if (unsent.bytes === 0) stream.unsent = undefined;
    this.takenFrames++;
  }
}
