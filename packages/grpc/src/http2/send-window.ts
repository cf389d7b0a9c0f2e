import { defaultWindowBytes, ErrorCode, Http2Fault, max31 } from "./frames.ts";
import type { Http2Sender } from "./http2-sender.ts";
import type { Http2Stream } from "./http2-stream.ts";

/** Outbound flow control: applies the peer's SETTINGS_INITIAL_WINDOW_SIZE and WINDOW_UPDATE frames. */
export class SendWindow {
  /** The flow-control send window of new streams, in bytes: the peer's SETTINGS_INITIAL_WINDOW_SIZE. */
  firstBytes: number = defaultWindowBytes;
  readonly #sender: Http2Sender;

  constructor(sender: Http2Sender) {
    this.#sender = sender;
  }

  /** Applies a WINDOW_UPDATE to a stream, or to the connection if `stream` is undefined. Returns any violation. */
  add(stream: Http2Stream | undefined, more: number): Http2Fault | undefined {
    if (more === 0) return new Http2Fault(ErrorCode.protocolError, "WINDOW_UPDATE with an increment of 0");
    if (stream !== undefined) return this.#addFor(stream, more);
    const { queue } = this.#sender;
    queue.connectionWindow += more;
    if (queue.connectionWindow > max31) return windowOverflow();
    this.#sender.onWindow();
    return undefined;
  }

  /** Sets the initial window and adjusts open streams, whose windows may become negative (RFC 9113, 6.9.2). */
  change(firstBytes: number, open: readonly Http2Stream[]): void {
    const more = firstBytes - this.firstBytes;
    this.firstBytes = firstBytes;
    for (const stream of open) {
      const fault = this.#addFor(stream, more);
      if (fault !== undefined) throw fault;
    }
  }

  #addFor(stream: Http2Stream, more: number): Http2Fault | undefined {
    stream.sendWindow += more;
    if (stream.sendWindow > max31) return windowOverflow();
    if (stream.unsent === undefined) return undefined;
    this.#sender.queue.onWindow(stream);
    this.#sender.onWindow();
    return undefined;
  }
}

function windowOverflow(): Http2Fault {
  return new Http2Fault(ErrorCode.flowControlError, "Flow-control window exceeds 2^31 - 1");
}
