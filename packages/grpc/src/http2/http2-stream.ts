import type { HeaderBlock } from "./hpack-encoder.ts";
import type { ResponseHeaders, Trailers } from "./headers.ts";
import type { HeaderFields } from "./hpack-decoder.ts";

/** Events of one stream. No event follows `onReset`, or the end of the stream in both directions. */
export interface StreamHandler {
  /** Whether this side receives a stream of messages, whose reader may pause for any time. */
  readonly isStream?: boolean;
  /**
   * Receives the body bytes `bytes[start … end)`. Call the session's `consume`, now or later, to return their credit.
   *
   * @param isLast whether {@link onEnd} follows immediately. The bytes then stay valid until `onEnd` returns
   */
  onData(bytes: Uint8Array, start: number, end: number, isLast: boolean): void;
  /** Client: receives the response headers. Informational responses (1xx) are skipped. */
  onResponse?(headers: ResponseHeaders): void;
  /** Client: the whole request has passed flow control, and is sent with the next flush. */
  onSent?(): void;
  /** Client: an extension frame has arrived on the stream. */
  onExtension?(type: number): void;
  /** The peer has half-closed the stream, with `trailers` if it sent any. */
  onEnd(trailers: Trailers | undefined): void;
  /**
   * The stream has ended abnormally: by RST_STREAM, a stream error, or the end of the connection.
   *
   * @param isFromPeer whether `code` is that of the peer's RST_STREAM
   */
  onReset(code: number, reason: string, isFromPeer: boolean): void;
  /** Backpressure has ended, after `isWritable` returned false. */
  onWritable(): void;
}

/** How to end a stream after its queued DATA: with trailers, or with a bare END_STREAM if `trailers` is undefined. */
export interface BodyEnd {
  readonly trailers: HeaderBlock | undefined;
  readonly literals: HeaderFields;
}

/** A stream's queued DATA, which is blocked by flow control or too long for the write buffer. */
export interface Unsent {
  readonly parts: Uint8Array[];
  /** Number of bytes of the first queued buffer, `parts[0]`, that have already been sent. */
  offset: number;
  bytes: number;
  /** The part of the queue's `creditedReplyBytes` that this stream accounts for. */
  creditedBytes: number;
  end: BodyEnd | undefined;
}

/** The auto-tuning state of a stream's receive window. */
interface WindowTuning {
  /** Bytes by which auto-tuning has grown the stream's receive window beyond the initial window. */
  grownBytes: number;
  /** Bytes of the stream's DATA that its reader has consumed since `sinceMs`, for window auto-tuning. */
  consumedBytes: number;
  sinceMs: number;
}

/**
 * How far this side is with sending on a stream.
 *
 * - `open`: the handler may send more → `end queued` or `ended`.
 * - `end queued`: the handler has finished, and END_STREAM waits behind unsent DATA → `ended`.
 * - `ended`: END_STREAM is written, or the handler has reset the stream.
 *
 * A stream that the peer or an error closes keeps its state, so `open` then means that its handler had not finished.
 */
type Sending = "open" | "end queued" | "ended";

/** The state of one HTTP/2 stream: a request and its response. Only the session changes its fields. */
export class Http2Stream {
  readonly id: number;
  handler: StreamHandler | undefined = undefined;
  /** The stream's send window, in bytes. */
  sendWindow: number;
  /** Bytes of DATA that are received but not consumed. */
  unreadBytes = 0;
  /** WINDOW_UPDATE increments sent, minus DATA received. The peer's send window is the initial window plus this. */
  creditBytes = 0;
  /** Bytes that the peer may send regardless of the window's size: the rest of a message that has memory reserved. */
  neededBytes = 0;
  tuning: WindowTuning | undefined = undefined;
  /** Whether this side sends a stream of messages, whose reader may pause for any time. Set before sending DATA. */
  isPausable = false;
  /** Whether several messages may share a DATA frame. */
  sharesFrames = true;
  /** Whether the last message that this side sent was long. The next is then produced only for a nearly empty socket. */
  sendsLong = false;
  /** Bytes of DATA still expected according to `content-length`; undefined without that header. */
  expectedBytes: number | undefined = undefined;
  unsent: Unsent | undefined = undefined;
  sending: Sending = "open";
  remoteEnded = false;
  /** Client: whether the response headers have arrived. */
  hasResponse = false;
  /** Whether the stream has been reset, or ended in both directions. */
  closed = false;

  constructor(id: number, sendWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
  }
}
