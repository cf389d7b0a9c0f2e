import { ErrorCode, Flag, frameHeadBytes, FrameType, max31, preface } from "./frames.ts";
import { readResponseHead, readTrailers, type ResponseHead, type Trailers } from "./headers.ts";
import { Http2Session, type Http2SessionOptions, protocolError } from "./http2-session.ts";
import type { Http2Stream, StreamHandler } from "./http2-stream.ts";
import { UsualBlock } from "./usual-block.ts";
import { Setting, writeSettings } from "./settings.ts";

/** Streams that we open before the server has said how many it takes. */
const firstMaxStreams = 100;

/** Ids end at 2^31. The last ones are left, so that the owner can open another connection in time. */
const lastUsedId = max31 - 2 ** 20;

/** Flags of trailers. */
const endFlags = Flag.endHeaders | Flag.endStream;

/** Events of a connection, for its owner. */
export interface ClientEvents {
  /** The server's SETTINGS have come. */
  onReady(): void;
  /** More streams may be opened, after {@link Http2ClientSession.canOpen} was false. */
  onRoom(): void;
  /** Open no more streams. Those that the server has not taken are reset with `refusedStream`. */
  onGoAway(code: number, reason: string): void;
  onIdle(): void;
  /** The server has read all that was sent before the oldest {@link Http2ClientSession.askWhetherRead} without an answer. */
  onRead(): void;
  onPong(data: Uint8Array): void;
  /** A frame of a type that HTTP/2 does not have, for the whole connection. */
  onExtension(type: number, payload: Uint8Array): void;
}

/** The client's end of a connection. */
export class Http2ClientSession extends Http2Session {
  /** Whether no more streams can be opened on this connection, ever. */
  isLeaving = false;
  readonly #events: ClientEvents;
  #nextId = 1;
  #maxStreams: number;
  #hasMaxStreams = false;
  #isFull = false;
  /** Whether the server has read our first SETTINGS. */
  #isGreeted = false;
  readonly #usualHead: UsualBlock<ResponseHead>;
  readonly #usualEnd: UsualBlock<Trailers>;

  constructor(options: Http2SessionOptions, events: ClientEvents) {
    super(options, "client");
    this.#events = events;
    this.#usualHead = new UsualBlock(this.decoder, readResponseHead, isFinal);
    this.#usualEnd = new UsualBlock(this.decoder, readTrailers, isAllowed);
    this.#maxStreams = Math.min(firstMaxStreams, options.limits.maxStreams);
    const writer = this.sender.reserve(preface.length);
    for (let i = 0; i < preface.length; i++) writer.bytes[writer.pos++] = preface.charCodeAt(i);
    const { streamWindowBytes, maxFrameBytes, maxHeaderListBytes } = options.limits;
    this.writeHello([
      [Setting.enablePush, 0],
      [Setting.initialWindowSize, streamWindowBytes],
      [Setting.maxFrameSize, maxFrameBytes],
      [Setting.maxHeaderListSize, maxHeaderListBytes],
    ]);
  }

  /** Whether the server takes fewer streams than we would open, and has them all. */
  get isNarrow(): boolean {
    const isLimited = this.isReady && this.#maxStreams < this.limits.maxStreams;
    // A server that takes none at all wants a pause, not more connections.
    return isLimited && this.streams.count >= Math.max(1, this.#maxStreams) && !this.isLeaving;
  }

  /** Whether one more stream may be opened now. If not, `onRoom` follows, unless the connection is {@link isLeaving}. */
  get canOpen(): boolean {
    if (this.closed || this.isLeaving) return false;
    this.#isFull = this.streams.count >= this.#maxStreams;
    return !this.#isFull;
  }

  /** Opens a stream. The head of its request must be sent next. */
  begin(handler: StreamHandler): Http2Stream {
    const stream = this.openStream(this.#nextId);
    this.#nextId += 2;
    this.flood.countWork(1);
    stream.handler = handler;
    if (this.#nextId > lastUsedId) this.#leave(ErrorCode.noError, "No more stream ids");
    return stream;
  }

  /**
   * Asks for a sign that the server has read all that was sent so far: `onRead` follows. If it refuses a stream as soon as it sees it, that comes
   * first. The question is an empty SETTINGS frame, since servers of gRPC close connections that ping often.
   */
  askWhetherRead(): void {
    writeSettings(this.sender.reserve(0), []);
  }

  protected override get lastPeerStream(): number {
    return 0;
  }

  /** HEADERS, a body of one frame, and trailers. */
  protected override readWhole(bytes: Uint8Array, view: DataView, pos: number, end: number): number {
    const body = pos + frameHeadBytes + (view.getUint32(pos) >>> 8);
    if (body + frameHeadBytes > end) return pos;
    const bodyHead = view.getUint32(body);
    const tail = body + frameHeadBytes + (bodyHead >>> 8);
    // DATA is type 0, so a head of 0 is that of an empty frame, which counts against floods.
    if (bodyHead === 0 || (bodyHead & 0xff) !== FrameType.data || tail + frameHeadBytes > end) return pos;
    const tailHead = view.getUint32(tail);
    const next = tail + frameHeadBytes + (tailHead >>> 8);
    if ((tailHead & 0xff) !== FrameType.headers || next > end) return pos;
    if (bytes[pos + 4] !== Flag.endHeaders || bytes[body + 4] !== 0 || bytes[tail + 4] !== endFlags) return pos;
    const id = view.getInt32(pos + 5);
    if (view.getInt32(body + 5) !== id || view.getInt32(tail + 5) !== id) return pos;
    const stream = this.streams.get(id);
    if (stream === undefined || stream.hasResponse || !stream.localEnded || stream.unsent !== undefined) return pos;
    const head = this.#usualHead.find(bytes, pos + frameHeadBytes, body);
    const trailers = this.#usualEnd.find(bytes, tail + frameHeadBytes, next);
    if (head === undefined || trailers === undefined) return pos;
    this.countContent(3);
    this.window.pass(tail - body - frameHeadBytes);
    stream.hasResponse = true;
    stream.remoteEnded = true;
    this.forget(stream);
    tellWhole(stream.handler as StreamHandler, head, bytes, body + frameHeadBytes, tail, trailers);
    return next;
  }

  protected override onHeaderBlock(id: number, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    const stream = this.streams.get(id);
    if (stream?.hasResponse === true) {
      const trailers = this.decoder.decode(bytes, start, end, readTrailers);
      if (isEnd && trailers.problem === undefined) return this.endRemote(stream, trailers);
      return this.failStream(stream, ErrorCode.protocolError, trailers.problem ?? "HEADERS inside the body");
    }
    const head = this.decoder.decode(bytes, start, end, readResponseHead);
    if (stream === undefined) return this.onLateFrame(FrameType.headers, id);
    const isInformational = head.status < 200 && head.status > 0;
    if (head.problem !== undefined || head.status === 0 || (isInformational && isEnd)) {
      return this.failStream(stream, ErrorCode.protocolError, head.problem ?? "Response without a final status");
    }
    if (isInformational) return this.flood.countControl(this.receivedAtMs);
    stream.hasResponse = true;
    stream.handler?.onResponse?.(head);
    if (isEnd && !stream.closed) this.endRemote(stream, undefined);
  }

  /** Frames that cross with our reset are no fault of the server. */
  protected override onLateFrame(type: number, id: number): void {
    if (id >= this.#nextId || id % 2 === 0) throw protocolError(`Frame on stream ${id}, which is not open`);
    if (type !== FrameType.data) this.flood.countControl(this.receivedAtMs);
  }

  protected override onHalfEnded(stream: Http2Stream): void {
    // The response is complete, so the rest of the request is of no use.
    if (stream.remoteEnded) this.reset(stream, ErrorCode.noError);
    else stream.handler?.onSent?.();
  }

  protected override onGoAway(lastStreamId: number, code: number, debug: Uint8Array): void {
    this.#leave(code, new TextDecoder().decode(debug.subarray(0, 256)));
    for (const stream of this.streams.all()) {
      if (stream.id <= lastStreamId) continue;
      this.forget(stream);
      stream.handler?.onReset(ErrorCode.refusedStream, "The server is going away and has not taken the stream");
    }
  }

  protected override onSettings(name: number, value: number): void {
    if (name !== Setting.maxConcurrentStreams) return;
    this.#hasMaxStreams = true;
    this.#maxStreams = Math.min(value, this.limits.maxStreams);
    this.#offerRoom();
  }

  protected override onSettingsRead(): void {
    if (this.#isGreeted) this.#events.onRead();
    this.#isGreeted = true;
  }

  protected override onFirstSettings(): void {
    // Without a word about it, the server takes any number.
    if (!this.#hasMaxStreams) this.#maxStreams = this.limits.maxStreams;
    this.#offerRoom();
    this.#events.onReady();
  }

  protected override onPong(data: Uint8Array): void {
    this.#events.onPong(data);
  }

  protected override onExtension(type: number, streamId: number, payload: Uint8Array): void {
    if (streamId === 0) this.#events.onExtension(type, payload);
    else this.streams.get(streamId)?.handler?.onExtension?.(type);
  }

  protected override onResetByPeer(): void {
    // The handler is told.
  }

  protected override onForgotten(): void {
    if (this.#isFull) this.#offerRoom();
    if (this.streams.count === 0) this.#events.onIdle();
  }

  override onEndedLate(): void {
    // Nothing to do: a response that nobody waits for.
  }

  #offerRoom(): void {
    if (!this.#isFull || this.streams.count >= this.#maxStreams) return;
    this.#isFull = false;
    this.#events.onRoom();
  }

  #leave(code: number, reason: string): void {
    if (this.isLeaving) return;
    this.isLeaving = true;
    this.#events.onGoAway(code, reason);
  }
}

function isFinal({ problem, status }: ResponseHead): boolean {
  return problem === undefined && status >= 200;
}

function isAllowed({ problem }: Trailers): boolean {
  return problem === undefined;
}

/** Tells of a response that has come at once. */
function tellWhole(
  handler: StreamHandler,
  head: ResponseHead,
  bytes: Uint8Array,
  start: number,
  end: number,
  trailers: Trailers,
): void {
  if (handler.takeResponse?.(head, bytes, start, end, trailers) === true) return;
  handler.onResponse?.(head);
  handler.onData(bytes, start, end, true);
  handler.onEnd(trailers);
}
