import { ErrorCode, Flag, frameHeadBytes, FrameType, Http2Fault, max31, preface } from "./frames.ts";
import { readRequestHead, readTrailers, type RequestHead } from "./headers.ts";
import { Http2Session, type Http2SessionOptions, protocolError } from "./http2-session.ts";
import type { Http2Stream, StreamHandler } from "./http2-stream.ts";
import { UsualBlock } from "./usual-block.ts";
import { Setting } from "./settings.ts";

/** Resets that a peer may send each second, whatever else it does. */
const resetsPerSecond = 100;

/** Streams that we ended before the peer did, whose late frames are expected. Those before the oldest of them are forgiven, too. */
const mostCutStreams = 1024;

/** Takes the requests of a connection. */
export interface RequestAcceptor {
  /**
   * A request has come; `hasBody`: DATA or trailers follow. Set `stream.handler` before this returns. End each stream, also one that the
   * client has reset: until then it counts as one of the client's streams, so that nobody can start work without end by resetting it.
   */
  onRequest(stream: Http2Stream, head: RequestHead, hasBody: boolean): void;
  /** No stream is open any more. */
  onIdle(): void;
  /** The client has answered a ping. */
  onPong(data: Uint8Array): void;
}

/** The server's end of a connection. */
export class Http2ServerSession extends Http2Session {
  /** Streams taken so far that broke no rule. */
  takenCount = 0;
  /** Whether later streams are refused: we have said so. */
  isFinal = false;
  readonly #acceptor: RequestAcceptor;
  #prefaceRead = 0;
  #lastId = 0;
  /** Streams whose handler has not ended, though the client may have reset them. */
  #busyCount = 0;
  /** Those that it has reset. Made for the first one, as the next set is. */
  #abandoned: Set<Http2Stream> | undefined = undefined;
  #resetCount = 0;
  #endedCount = 0;
  #firstResetAtMs = 0;
  #cut: Set<number> | undefined = undefined;
  #forgivenId = 0;
  readonly #usualHead: UsualBlock<RequestHead>;

  constructor(options: Http2SessionOptions, acceptor: RequestAcceptor) {
    super(options, "server");
    this.#acceptor = acceptor;
    this.#usualHead = new UsualBlock(this.decoder, readRequestHead, isUsual);
    const { maxStreams, streamWindowBytes, maxFrameBytes, maxHeaderListBytes } = options.limits;
    this.writeHello([
      [Setting.maxConcurrentStreams, maxStreams],
      [Setting.initialWindowSize, streamWindowBytes],
      [Setting.maxFrameSize, maxFrameBytes],
      [Setting.maxHeaderListSize, maxHeaderListBytes],
    ]);
  }

  /** Handlers that have not ended. */
  get busyCount(): number {
    return this.#busyCount;
  }

  override receive(chunk: Uint8Array, nowMs: number): void {
    let pos = 0;
    for (; this.#prefaceRead < preface.length && pos < chunk.length; pos++) {
      if (chunk[pos] === preface.charCodeAt(this.#prefaceRead++)) continue;
      this.fail(protocolError("The client does not speak HTTP/2"));
      return;
    }
    if (pos < chunk.length) super.receive(pos === 0 ? chunk : chunk.subarray(pos), nowMs);
  }

  /** Tells the client to open no more streams. Those that it has opened meanwhile are still taken, until {@link finishGoAway}. */
  goAway(): void {
    this.sender.writeGoAway(max31, ErrorCode.noError);
  }

  /** Says which streams were taken. All later ones are refused, and can go elsewhere. */
  finishGoAway(): void {
    if (this.isFinal) return;
    this.isFinal = true;
    this.sender.writeGoAway(this.#lastId, ErrorCode.noError);
  }

  protected override get lastPeerStream(): number {
    return this.#lastId;
  }

  /** HEADERS, and a body of one frame. */
  protected override readWhole(bytes: Uint8Array, view: DataView, pos: number, end: number): number {
    const body = pos + frameHeadBytes + (view.getUint32(pos) >>> 8);
    if (body + frameHeadBytes > end) return pos;
    const bodyHead = view.getUint32(body);
    const start = body + frameHeadBytes;
    const next = start + (bodyHead >>> 8);
    if ((bodyHead & 0xff) !== FrameType.data || next > end) return pos;
    const id = view.getInt32(pos + 5); // below 0 with the reserved bit, which is for the slow way to ignore
    if (bytes[pos + 4] !== Flag.endHeaders || bytes[body + 4] !== Flag.endStream || view.getInt32(body + 5) !== id) {
      return pos;
    }
    if (id <= this.#lastId || id % 2 === 0 || !this.#hasRoom()) return pos;
    const head = this.#usualHead.find(bytes, pos + frameHeadBytes, body);
    if (head === undefined) return pos;
    this.#lastId = id;
    this.countContent(2);
    this.window.pass(next - start);
    const stream = this.#take(id);
    stream.remoteEnded = true;
    this.#acceptor.onRequest(stream, head, true);
    if (!stream.closed) tellBody(stream.handler, bytes, start, next);
    return next;
  }

  /** Whether another request is taken. */
  #hasRoom(): boolean {
    return this.#busyCount < this.limits.maxStreams && !this.unfinished && !this.isFinal;
  }

  #take(id: number): Http2Stream {
    this.flood.countWork(1);
    this.takenCount++;
    this.#busyCount++;
    return this.openStream(id);
  }

  protected override onHeaderBlock(id: number, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (id % 2 === 0) throw protocolError(`A client opened stream ${id}, which is even`);
    if (id <= this.#lastId) return this.#onTrailers(id, bytes, start, end, isEnd);
    this.#lastId = id;
    const head = this.decoder.decode(bytes, start, end, readRequestHead);
    if (head.problem !== undefined || (isEnd && head.contentLength > 0)) {
      return this.#refuse(id, ErrorCode.protocolError, isEnd);
    }
    if (!this.#hasRoom()) return this.#refuse(id, ErrorCode.refusedStream, isEnd);
    const stream = this.#take(id);
    if (head.contentLength >= 0) stream.promisedBytes = head.contentLength;
    stream.remoteEnded = isEnd;
    this.#acceptor.onRequest(stream, head, !isEnd);
  }

  #onTrailers(id: number, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    const trailers = this.decoder.decode(bytes, start, end, readTrailers);
    const stream = this.streams.get(id);
    if (stream === undefined) return this.onLateFrame(FrameType.headers, id, isEnd);
    if (stream.remoteEnded) return this.failStream(stream, ErrorCode.streamClosed, "HEADERS after the end");
    if (!isEnd || trailers.problem !== undefined) {
      return this.failStream(stream, ErrorCode.protocolError, trailers.problem ?? "HEADERS inside the body");
    }
    this.endRemote(stream, trailers);
  }

  protected override onLateFrame(type: number, id: number, endsStream: boolean): void {
    if (id > this.#lastId || id % 2 === 0) throw protocolError(`Frame on stream ${id}, which is not open`);
    const isExpected = id <= this.#forgivenId || this.#cut?.has(id) === true;
    if (endsStream) this.#cut?.delete(id);
    if (!isExpected || type !== FrameType.data) this.flood.countControl(this.receivedAtMs);
    if (isExpected || type === FrameType.rstStream || type === FrameType.windowUpdate) return;
    if (type === FrameType.headers)
      throw new Http2Fault(ErrorCode.streamClosed, `HEADERS on stream ${id}, which has ended`);
    this.sender.writeReset(id, ErrorCode.streamClosed);
  }

  protected override onHalfEnded(stream: Http2Stream): void {
    // The response is complete, and nobody reads the rest of the request.
    if (stream.localEnded) this.reset(stream, ErrorCode.noError);
  }

  protected override onResetByPeer(stream: Http2Stream): void {
    stream.remoteEnded = true;
    if (this.#resetCount++ === 0) this.#firstResetAtMs = this.receivedAtMs;
    const seconds = Math.floor((this.receivedAtMs - this.#firstResetAtMs) / 1000);
    const most = this.limits.maxResets + this.#endedCount + seconds * resetsPerSecond;
    if (this.#resetCount <= most) return;
    throw new Http2Fault(
      ErrorCode.enhanceYourCalm,
      `${this.#resetCount} streams reset, ${this.#endedCount} ended well`,
    );
  }

  protected override onForgotten(stream: Http2Stream): void {
    if (!stream.remoteEnded) this.#remember(stream.id);
    if (!stream.localEnded) return void (this.#abandoned ??= new Set()).add(stream);
    this.#endedCount++;
    this.#leave();
  }

  override onEndedLate(stream: Http2Stream): void {
    if (this.#abandoned?.delete(stream) === true) this.#leave();
  }

  protected override onGoAway(): void {
    // The client opens no more streams, which we see anyway.
  }

  protected override onPong(data: Uint8Array): void {
    this.#acceptor.onPong(data);
  }

  protected override onExtension(): void {
    // Clients have none that we know.
  }

  protected override onSettings(): void {
    // What matters to a server is handled by the session.
  }

  protected override onSettingsRead(): void {
    // They hold from the beginning.
  }

  protected override onFirstSettings(): void {
    // Requests follow.
  }

  #leave(): void {
    this.#busyCount--;
    if (this.#busyCount === 0) this.#acceptor.onIdle();
  }

  #refuse(id: number, code: number, isEnd: boolean): void {
    this.flood.countControl(this.receivedAtMs);
    if (!isEnd) this.#remember(id);
    this.sender.writeReset(id, code);
  }

  #remember(id: number): void {
    const cut = (this.#cut ??= new Set());
    cut.add(id);
    if (cut.size <= mostCutStreams) return;
    const [oldest = 0] = cut;
    cut.delete(oldest);
    this.#forgivenId = Math.max(this.#forgivenId, oldest);
  }
}

/** A body of a promised length is checked frame by frame. */
function isUsual({ problem, contentLength }: RequestHead): boolean {
  return problem === undefined && contentLength < 0;
}

/** Tells of a body that has come at once. */
function tellBody(handler: StreamHandler | undefined, bytes: Uint8Array, start: number, end: number): void {
  if (handler?.takeBody?.(bytes, start, end) === true) return;
  if (end > start) handler?.onData(bytes, start, end, true);
  handler?.onEnd(undefined);
}
