import { defaultWindowBytes, ErrorCode, FrameType, Http2Fault, writeNumberFrame } from "./frames.ts";
import type { Http2Stream } from "./http2-stream.ts";
import type { Http2Limits } from "./limits.ts";
import type { Http2Sender } from "./http2-sender.ts";

/** Inbound flow control. Only consumed bytes are returned as credit, which bounds the unread data. */
export class ReceiveWindow {
  readonly #sender: Http2Sender;
  readonly #streamBytes: number;
  readonly #connectionBytes: number;
  /** Bytes of DATA on all streams that are received but not consumed. */
  #unreadBytes = 0;
  /** Consumed bytes that no connection-level WINDOW_UPDATE has returned to the peer yet. */
  #creditBytes = 0;

  constructor(sender: Http2Sender, limits: Http2Limits) {
    this.#sender = sender;
    this.#streamBytes = limits.streamWindowBytes;
    this.#connectionBytes = Math.max(limits.connectionWindowBytes, defaultWindowBytes);
  }

  /** Enlarges the connection window with a WINDOW_UPDATE, since SETTINGS affect only stream windows. */
  open(): void {
    const more = this.#connectionBytes - defaultWindowBytes;
    if (more > 0) writeNumberFrame(this.#sender.reserve(0), FrameType.windowUpdate, 0, more);
  }

  /** Charges received DATA to the connection's flow-control window. Returns false if the peer exceeded the window. */
  take(bytes: number): boolean {
    this.#unreadBytes += bytes;
    return this.#unreadBytes + this.#creditBytes <= this.#connectionBytes;
  }

  /** Charges DATA to the connection's flow-control window and frees it at once. @throws Http2Fault on overflow */
  pass(bytes: number): void {
    this.#creditBytes += bytes;
    if (this.#unreadBytes + this.#creditBytes > this.#connectionBytes) throw windowExceeded();
    if (this.#creditBytes * 2 >= this.#connectionBytes) this.#returnCredit();
  }

  /** Counts received DATA for a stream. Returns whether it fits the stream window. */
  takeFor(stream: Http2Stream, bytes: number): boolean {
    stream.unreadBytes += bytes;
    return stream.unreadBytes + stream.creditBytes <= Math.max(this.#streamBytes, defaultWindowBytes);
  }

  /** Frees consumed DATA in the connection's flow-control window. Sends WINDOW_UPDATE once half the window is freed. */
  give(bytes: number): void {
    this.#unreadBytes -= bytes;
    this.#creditBytes += bytes;
    if (this.#creditBytes * 2 >= this.#connectionBytes) this.#returnCredit();
  }

  #returnCredit(): void {
    writeNumberFrame(this.#sender.reserve(0), FrameType.windowUpdate, 0, this.#creditBytes);
    this.#creditBytes = 0;
  }

  /** Returns flow-control credit for a stream's consumed DATA. Closing a stream has already returned all its credit. */
  giveFor(stream: Http2Stream, bytes: number): void {
    const consumed = Math.min(bytes, stream.unreadBytes);
    if (consumed === 0) return;
    stream.unreadBytes -= consumed;
    this.give(consumed);
    if (stream.remoteEnded || stream.closed) return;
    stream.creditBytes += consumed;
    if (stream.creditBytes * 2 < this.#streamBytes) return;
    writeNumberFrame(this.#sender.reserve(0), FrameType.windowUpdate, stream.id, stream.creditBytes);
    stream.creditBytes = 0;
  }
}

/** The error for DATA that exceeds the connection window. */
export function windowExceeded(): Http2Fault {
  return new Http2Fault(ErrorCode.flowControlError, "DATA exceeds the connection's flow-control window");
}
