import type { HeaderBlock } from "./hpack-encoder.ts";
import type { ResponseHead, Trailers } from "./headers.ts";
import type { HeaderFields } from "./hpack-decoder.ts";

/** Events of one stream. None comes after `onReset`, or after both ends have ended the stream. */
export interface StreamHandler {
  /**
   * A part of the body: `bytes[start … end)`. Report it as consumed, at once or later.
   *
   * @param isLast whether {@link onEnd} follows at once. The bytes are valid until this returns, and in that case until that returns
   */
  onData(bytes: Uint8Array, start: number, end: number, isLast: boolean): void;
  /** At a client: the head of the response has come. Informational ones (1xx) are skipped. */
  onResponse?(head: ResponseHead): void;
  /** At a client: the whole request has passed flow control, and leaves with the next flush. */
  onSent?(): void;
  /** At a client: a frame of a type that HTTP/2 does not have. */
  onExtension?(type: number): void;
  /** The peer has ended its half. `trailers` are the fields after the body, if there were any. */
  onEnd(trailers: Trailers | undefined): void;
  /**
   * At a server: the whole body has come at once, and is consumed. It is `bytes[start … end)`, valid until this returns. Returns whether it was taken:
   * otherwise {@link onData} and {@link onEnd} follow.
   */
  takeBody?(bytes: Uint8Array, start: number, end: number): boolean;
  /** The same at a client, for a whole response. Its stream has ended. Otherwise {@link onResponse}, {@link onData} and {@link onEnd} follow. */
  takeResponse?(head: ResponseHead, bytes: Uint8Array, start: number, end: number, trailers: Trailers): boolean;
  /** The peer has reset the stream, or broken the rules on it, or the connection has ended. */
  onReset(code: number, reason: string): void;
  /** There is room for more data, after `isWritable` has returned false. */
  onWritable(): void;
}

/** The end of a body: nothing more follows, or these trailers. */
export interface BodyEnd {
  readonly trailers: HeaderBlock | undefined;
  readonly literals: HeaderFields;
}

/** DATA that does not fit the peer's windows yet, or is too long for the slab. */
export interface Unsent {
  readonly parts: Uint8Array[];
  /** How much of the first part is sent. */
  offset: number;
  bytes: number;
  end: BodyEnd | undefined;
}

/** One request and its response. Only the session changes its fields. */
export class Http2Stream {
  readonly id: number;
  handler: StreamHandler | undefined = undefined;
  /** How much DATA the peer takes now. */
  sendWindow: number;
  /** DATA that has come and is not consumed. */
  unreadBytes = 0;
  /** DATA that is consumed and not yet given back to the peer's window. */
  creditBytes = 0;
  /** How much more DATA the header has promised, if it said how much comes. */
  promisedBytes: number | undefined = undefined;
  unsent: Unsent | undefined = undefined;
  /** Whether we have said all: the end of the stream was sent, or waits behind `unsent`. */
  localEnded = false;
  remoteEnded = false;
  /** At a client: whether the head of the response has come. */
  hasResponse = false;
  /** Reset by one side, or ended by both. */
  closed = false;

  constructor(id: number, sendWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
  }
}
