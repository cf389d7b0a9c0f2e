import type { Reader } from "@pipit/codec";
import { CallTable, FloodGuard, ProtocolFault, type StallTarget } from "@pipit/connection/unstable";
import { FrameParser, type FrameSink } from "./frame-parser.ts";
import {
  defaultMaxFrameBytes,
  ErrorCode,
  Flag,
  frameHeadBytes,
  FrameType,
  Http2Fault,
  putFrameHead,
  u31,
  u32,
} from "./frames.ts";
import { HeaderAssembly } from "./header-assembly.ts";
import type { Trailers } from "./headers.ts";
import { HpackDecoder } from "./hpack-decoder.ts";
import { Http2Sender, type SenderHost } from "./http2-sender.ts";
import { Http2Stream } from "./http2-stream.ts";
import type { Http2Limits } from "./limits.ts";
import { ReceiveWindow, tooMuch } from "./receive-window.ts";
import { SendWindow } from "./send-window.ts";
import { readSettings, Setting, writeSettings } from "./settings.ts";

/*
 * The part of HTTP/2 (RFC 9113) that client and server share, without I/O: which frames may come when, and what each does. Received bytes come
 * in through `receive`, with the time. What is sent goes through the sender, which the shell asks to flush at the end of the turn.
 */

/** What a frame counts that makes us look at each open stream, or send DATA byte by byte. */
const dearFrameCount = 10;

/** A window that grows by less is opened byte by byte. */
const smallWindowBytes = 256;

const keepalivePing = new TextEncoder().encode("keepaliv");

/** What is read in one step is no longer: frames and windows of this size are allowed whatever the limits say. */
const mostWholeBytes = defaultMaxFrameBytes;

/** What a session asks of its shell, the connection. */
export interface Http2Host {
  /** Call {@link Http2Sender.flush} at the end of this turn. */
  scheduleFlush(): void;
  /** The session has ended: send what is written, then close the connection. `fault` says what the peer did wrong. */
  terminate(fault: Http2Fault): void;
}

/** What a session is made with. */
export interface Http2SessionOptions {
  readonly host: Http2Host;
  readonly limits: Http2Limits;
  /** Set to what is received. Sessions may share it. */
  readonly reader: Reader;
}

/** One end of a connection. */
export abstract class Http2Session implements FrameSink, StallTarget, SenderHost {
  /** Nothing more is read or sent. */
  closed = false;
  /** Time of the last received bytes, on the clock of the shell. */
  receivedAtMs = 0;
  /** Frames read so far. */
  frames = 0;
  /** HEADERS and DATA among them. */
  contentFrames = 0;
  protected readonly limits: Http2Limits;
  readonly sender: Http2Sender;
  protected readonly streams: CallTable<Http2Stream> = new CallTable(2);
  protected readonly flood: FloodGuard;
  protected readonly decoder: HpackDecoder;
  readonly #host: Http2Host;
  readonly #parser: FrameParser;
  protected readonly window: ReceiveWindow;
  readonly #sendWindow: SendWindow;
  /** The header block that has come in part. */
  #headers: HeaderAssembly | undefined;
  #hasSettings = false;
  /** DATA frames sent so far that have allowed the peer control frames. */
  #countedFrames = 0;

  constructor({ host, limits, reader }: Http2SessionOptions, end: "client" | "server") {
    this.#host = host;
    this.#parser = new FrameParser(limits.maxFrameBytes, reader);
    this.limits = limits;
    this.sender = new Http2Sender(end, this);
    this.window = new ReceiveWindow(this.sender, limits);
    this.#sendWindow = new SendWindow(this.sender);
    this.flood = new FloodGuard(limits);
    this.decoder = new HpackDecoder(limits.maxHeaderListBytes);
  }

  /** Streams that have not ended. */
  get openStreams(): number {
    return this.streams.count;
  }

  /** Whether the peer's SETTINGS have come. */
  get isReady(): boolean {
    return this.#hasSettings;
  }

  /** Whether a frame or header block has come in part, or the peer has said nothing yet. */
  get partial(): boolean {
    return this.#parser.partial || this.#headers !== undefined || !this.#hasSettings;
  }

  /** Whether the peer keeps more DATA waiting than it may. */
  get unfinished(): boolean {
    return this.sender.queue.heldBytes > this.limits.maxUnsentBytes;
  }

  /** Grows with each frame of DATA that had to wait. */
  get chunks(): number {
    return this.sender.queue.takenFrames;
  }

  scheduleFlush(): void {
    this.#host.scheduleFlush();
  }

  /** Takes received bytes. Nothing refers to them after this returns. */
  receive(chunk: Uint8Array, nowMs: number): void {
    if (this.closed) return;
    this.receivedAtMs = nowMs;
    try {
      this.#parser.push(chunk, this);
    } catch (error) {
      const fault = error instanceof ProtocolFault ? new Http2Fault(ErrorCode.enhanceYourCalm, error.message) : error;
      if (!(fault instanceof Http2Fault)) throw error;
      this.fail(fault);
    }
  }

  /** The peer did wrong: tells it so and ends the connection. */
  fail(fault: Http2Fault): void {
    if (this.closed) return;
    this.sender.writeGoAway(this.lastPeerStream, fault.code, fault.message);
    this.#host.terminate(fault);
  }

  /** For the guard of unfinished frames. */
  fault(message: string): void {
    this.fail(new Http2Fault(ErrorCode.enhanceYourCalm, message));
  }

  /** The connection has ended: resets all streams. */
  end(code: number, reason: string): void {
    if (this.closed) return;
    this.closed = true;
    for (const stream of this.streams.all()) this.#abandon(stream, code, reason);
    this.sender.close();
  }

  /** Sends a PING with these 8 bytes. */
  ping(data: Uint8Array = keepalivePing): void {
    this.sender.writePing(data, 0, 0);
  }

  /** Received data of the stream is consumed: the peer may send more. */
  consume(stream: Http2Stream, bytes: number): void {
    if (!this.closed) this.window.giveFor(stream, bytes);
  }

  /** Ends the stream at once. No events follow. */
  reset(stream: Http2Stream, code: number): void {
    if (stream.closed) return this.onEndedLate(stream);
    stream.localEnded = true;
    if (!this.closed) this.sender.writeReset(stream.id, code);
    this.forget(stream);
  }

  takeWhole(bytes: Uint8Array, view: DataView, pos: number, end: number): number {
    if (!this.#hasSettings || this.#headers !== undefined) return pos;
    return this.readWhole(bytes, view, pos, Math.min(end, pos + mostWholeBytes));
  }

  onFrame(type: number, flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    this.#expect(type, streamId);
    switch (type) {
      case FrameType.headers:
        return this.#onHeaders(flags, streamId, bytes, start, end);
      case FrameType.continuation:
        return this.#onContinuation(flags, bytes, start, end);
      case FrameType.windowUpdate:
        return this.#onWindowUpdate(streamId, bytes, start, end);
      case FrameType.settings:
        return this.#onSettings(flags, streamId, bytes, start, end);
      case FrameType.ping:
        return this.#onPing(flags, streamId, bytes, start, end);
      case FrameType.rstStream:
        assertLength("RST_STREAM", end - start, 4);
        return this.#onResetFrame(streamId, u32(bytes, start));
      case FrameType.priority:
        return this.#onPriority(streamId, bytes, start, end);
      case FrameType.goAway:
        if (streamId !== 0 || end - start < 8) throw protocolError("GOAWAY on a stream, or too short");
        this.flood.countControl(this.receivedAtMs);
        return this.onGoAway(u31(bytes, start), u32(bytes, start + 4), bytes.subarray(start + 8, end));
      case FrameType.pushPromise:
        throw protocolError("PUSH_PROMISE, which we have disabled");
      default:
        this.flood.countControl(this.receivedAtMs);
        this.onExtension(type, streamId, bytes.subarray(start, end));
    }
  }

  onData(
    streamId: number,
    flags: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    padding: number,
    isLast: boolean,
  ): void {
    this.#expect(FrameType.data, streamId);
    const charge = end - start + padding;
    if (!this.window.take(charge)) throw tooMuch();
    const stream = this.streams.get(streamId);
    const endsStream = isLast && (flags & Flag.endStream) !== 0;
    if (stream === undefined || stream.remoteEnded) {
      this.window.give(charge);
      // A stream that is reset may have sent much before it hears of that. Only frames without content are for nothing.
      if (end === start) this.flood.countControl(this.receivedAtMs);
      if (stream !== undefined) return this.failStream(stream, ErrorCode.streamClosed, "DATA after the end");
      return this.onLateFrame(FrameType.data, streamId, endsStream);
    }
    if (!this.window.takeFor(stream, charge)) {
      return this.failStream(stream, ErrorCode.flowControlError, "More DATA than the stream's window allows");
    }
    if (padding > 0) this.window.giveFor(stream, padding);
    if (end === start && !endsStream) return this.flood.countControl(this.receivedAtMs);
    this.flood.countWork(1);
    if (stream.promisedBytes !== undefined) stream.promisedBytes -= end - start;
    if (end > start) stream.handler?.onData(bytes, start, end, endsStream);
    if (endsStream) this.endRemote(stream, undefined);
  }

  /** See {@link takeWhole}. Only for what equals earlier ones but for its body, and breaks no rule; all others go frame by frame. */
  protected abstract readWhole(bytes: Uint8Array, view: DataView, pos: number, end: number): number;
  /** A header block has come; `end`: it ends the stream. It must be decoded in any case, or the tables of both ends would part. */
  protected abstract onHeaderBlock(
    streamId: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    isEnd: boolean,
  ): void;
  /** A frame for a stream that is not open: it may have ended, or not begun, which is an error. */
  protected abstract onLateFrame(type: number, streamId: number, endsStream: boolean): void;
  protected abstract onGoAway(lastStreamId: number, code: number, debug: Uint8Array): void;
  protected abstract onPong(data: Uint8Array): void;
  /** A frame of a type that HTTP/2 does not have. Ignore those that are not known. */
  protected abstract onExtension(type: number, streamId: number, payload: Uint8Array): void;
  /** A setting of the peer, whose value is allowed. */
  protected abstract onSettings(name: number, value: number): void;
  protected abstract onFirstSettings(): void;
  /** The peer has read the oldest of our SETTINGS that it had not read. */
  protected abstract onSettingsRead(): void;
  /** The peer has reset an open stream. */
  protected abstract onResetByPeer(stream: Http2Stream): void;
  /** One half of the stream has ended, and the other goes on. */
  protected abstract onHalfEnded(stream: Http2Stream): void;
  /** The stream is closed, and what the handler does with it from now on has no effect. */
  protected abstract onForgotten(stream: Http2Stream): void;
  /** The handler has ended a stream that was closed before. */
  abstract onEndedLate(stream: Http2Stream): void;
  /** The last stream of the peer that we have taken. */
  protected abstract get lastPeerStream(): number;

  /** Says first what we accept. */
  protected writeHello(settings: readonly (readonly [number, number])[]): void {
    writeSettings(this.sender.reserve(0), settings);
    this.window.open();
  }

  /** Counts frames that were read together. */
  protected countContent(frames: number): void {
    this.frames += frames;
    this.contentFrames += frames;
    this.flood.countWork(1);
  }

  protected openStream(id: number): Http2Stream {
    const stream = new Http2Stream(id, this.#sendWindow.firstBytes);
    this.streams.add(id, stream);
    return stream;
  }

  /** The peer has ended its half. */
  protected endRemote(stream: Http2Stream, trailers: Trailers | undefined): void {
    if (stream.promisedBytes !== undefined && stream.promisedBytes !== 0) {
      return this.failStream(stream, ErrorCode.protocolError, "Body of another length than its header says");
    }
    stream.remoteEnded = true;
    if (stream.localEnded && stream.unsent === undefined) this.forget(stream);
    stream.handler?.onEnd(trailers);
    if (!stream.closed && !stream.localEnded) this.onHalfEnded(stream);
  }

  /** The peer broke the rules on one stream: resets it and tells the handler. */
  protected failStream(stream: Http2Stream, code: number, reason: string): void {
    this.flood.countControl(this.receivedAtMs);
    this.sender.writeReset(stream.id, code);
    this.#abandon(stream, code, reason);
  }

  protected forget(stream: Http2Stream): void {
    if (stream.closed) return;
    stream.closed = true;
    this.streams.take(stream.id);
    this.sender.drop(stream);
    if (stream.unreadBytes > 0 && !this.closed) this.window.giveFor(stream, stream.unreadBytes);
    this.onForgotten(stream);
  }

  #abandon(stream: Http2Stream, code: number, reason: string): void {
    if (stream.closed) return;
    this.forget(stream);
    stream.handler?.onReset(code, reason);
  }

  onLocalEnd(stream: Http2Stream): void {
    stream.localEnded = true;
    if (stream.remoteEnded) this.forget(stream);
    else this.onHalfEnded(stream);
  }

  #expect(type: number, streamId: number): void {
    this.frames++;
    if (type <= FrameType.headers) this.contentFrames++;
    if (!this.#hasSettings || this.#headers !== undefined || streamId === 0) this.#expectExactly(type, streamId);
  }

  #expectExactly(type: number, streamId: number): void {
    if (this.#headers !== undefined && (type !== FrameType.continuation || streamId !== this.#headers.streamId)) {
      throw protocolError("Another frame inside a header block");
    }
    if (!this.#hasSettings && type !== FrameType.settings) throw protocolError("No SETTINGS before other frames");
    if (streamId === 0 && (type <= FrameType.rstStream || type === FrameType.continuation)) {
      throw protocolError(`Frame of type ${type} for the connection, not a stream`);
    }
  }

  #onHeaders(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    let from = start;
    let padding = 0;
    if ((flags & Flag.padded) !== 0) {
      if (start === end)
        throw new Http2Fault(ErrorCode.frameSizeError, "Padded HEADERS without a length of its padding");
      padding = bytes[from++] as number;
    }
    if ((flags & Flag.priority) !== 0) {
      if (end - from >= 5 && u31(bytes, from) === streamId) throw protocolError("Stream depends on itself");
      from += 5;
    }
    const to = end - padding;
    if (from > to) throw protocolError("Padding longer than its frame");
    const isEnd = (flags & Flag.endStream) !== 0;
    if ((flags & Flag.endHeaders) !== 0) return this.onHeaderBlock(streamId, bytes, from, to, isEnd);
    this.#headers = new HeaderAssembly(streamId, flags);
    this.#headers.add(bytes, from, to);
  }

  #onContinuation(flags: number, bytes: Uint8Array, start: number, end: number): void {
    const headers = this.#headers;
    if (headers === undefined) throw protocolError("CONTINUATION of nothing");
    headers.add(bytes, start, end);
    if ((flags & Flag.endHeaders) === 0) return;
    this.#headers = undefined;
    const block = headers.take();
    this.onHeaderBlock(headers.streamId, block, 0, block.length, (headers.flags & Flag.endStream) !== 0);
  }

  #onWindowUpdate(streamId: number, bytes: Uint8Array, start: number, end: number): void {
    assertLength("WINDOW_UPDATE", end - start, 4);
    const more = u31(bytes, start);
    this.#countSent();
    this.#countControl(more < smallWindowBytes ? dearFrameCount : 1);
    const stream = streamId === 0 ? undefined : this.streams.get(streamId);
    if (stream === undefined && streamId !== 0) return this.onLateFrame(FrameType.windowUpdate, streamId, false);
    const fault = this.#sendWindow.add(stream, more);
    if (fault === undefined) return;
    if (stream === undefined) throw fault;
    this.failStream(stream, fault.code, fault.message);
  }

  #onSettings(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId !== 0) throw protocolError("SETTINGS on a stream");
    this.flood.countControl(this.receivedAtMs);
    if ((flags & Flag.ack) !== 0) {
      assertLength("Acknowledgement of SETTINGS", end - start, 0);
      return this.onSettingsRead();
    }
    readSettings(bytes, start, end, (name, value) => this.#applySetting(name, value));
    const writer = this.sender.reserve(frameHeadBytes);
    putFrameHead(writer.view, writer.pos, 0, FrameType.settings, Flag.ack, 0);
    writer.pos += frameHeadBytes;
    if (this.#hasSettings) return;
    this.#hasSettings = true;
    this.onFirstSettings();
  }

  #applySetting(name: number, value: number): void {
    if (name === Setting.headerTableSize) this.sender.encoder.setTableSize(value);
    if (name === Setting.maxFrameSize) this.sender.queue.maxFrameBytes = value;
    if (name === Setting.initialWindowSize) this.#changeWindows(value);
    this.onSettings(name, value);
  }

  #changeWindows(firstBytes: number): void {
    const isDear = this.streams.count > 0 && firstBytes !== this.#sendWindow.firstBytes;
    if (isDear) this.#countControl(dearFrameCount);
    this.#sendWindow.change(firstBytes, isDear ? this.streams.all() : []);
  }

  #onPing(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId !== 0) throw protocolError("PING on a stream");
    assertLength("PING", end - start, 8);
    this.#countSent();
    this.flood.countControl(this.receivedAtMs);
    if ((flags & Flag.ack) !== 0) this.onPong(bytes.subarray(start, end));
    else this.sender.writePing(bytes, start, Flag.ack);
  }

  #onPriority(streamId: number, bytes: Uint8Array, start: number, end: number): void {
    assertLength("PRIORITY", end - start, 5);
    if (u31(bytes, start) === streamId) throw protocolError("Stream depends on itself");
    this.flood.countControl(this.receivedAtMs);
  }

  #onResetFrame(streamId: number, code: number): void {
    this.#countSent();
    this.flood.countControl(this.receivedAtMs);
    const stream = this.streams.get(streamId);
    if (stream === undefined) return this.onLateFrame(FrameType.rstStream, streamId, true);
    this.onResetByPeer(stream);
    this.#abandon(stream, code, "The peer has reset the stream");
  }

  /**
   * Each DATA frame that we send allows the peer more control frames. Some give credit for every few KiB that they read, and grpc-go measures the
   * line by a WINDOW_UPDATE and a PING for nearly every message. Netty resets a stream that it has left once more for each frame that was on its way.
   */
  #countSent(): void {
    const { sentFrames } = this.sender;
    this.flood.countWork(sentFrames - this.#countedFrames);
    this.#countedFrames = sentFrames;
  }

  #countControl(count: number): void {
    for (let i = 0; i < count; i++) this.flood.countControl(this.receivedAtMs);
  }
}

function assertLength(name: string, length: number, expected: number): void {
  if (length !== expected) throw new Http2Fault(ErrorCode.frameSizeError, `${name} of ${length} bytes`);
}

export function protocolError(message: string): Http2Fault {
  return new Http2Fault(ErrorCode.protocolError, message);
}
