import {
  type ByteTransport,
  type ClientConnection,
  type ConnectOptions,
  type Method,
  type OutgoingCall,
  type OutgoingStream,
  type RpcError,
  type ServerIdentity,
  type StreamPeer,
  streamsInput,
  streamsOutput,
} from "@pipit/core";
import { HeldBytes } from "@pipit/connection/unstable";
import { Http2ClientConnection } from "../http2/client-connection.ts";
import { HeaderBlock } from "../http2/hpack-encoder.ts";
import { formatTimeout, roundTimeout } from "../rules/timeout.ts";
import { acceptedEncodings, packedBy } from "../rules/compression.ts";
import { assertFieldValue, commonFields, noFields, requestFields, userAgent } from "../calls/call-fields.ts";
import { type CallOwner, GrpcClientCall } from "./client-call.ts";
import type { MethodFormat } from "../formats/formats.ts";
import { decodeIdentity, identityFrame } from "../calls/extension-frames.ts";
import { http2Limits } from "../calls/http2-limits.ts";
import type { MessageShare } from "../calls/message-share.ts";
import type { GrpcShare } from "../calls/grpc-share.ts";

/** The header blocks of a method's requests on one connection. */
interface MethodBlocks {
  readonly format: MethodFormat;
  /** Whether requests are packed: the method asks for it, and the server has said that it can read them. */
  readonly packs: boolean;
  /** Whether calls are one message and its reply, and nothing else is to be done for them. */
  readonly isPlain: boolean;
  /** By the text of their {@link commonFields}. */
  readonly byFields: Map<string, HeaderBlock>;
  /** The last one. It is right for the next call, too, if that lends as many retries, and has more time than `lowMs` and at most `highMs`. */
  last: HeaderBlock | undefined;
  retriesLent: number;
  lowMs: number;
  highMs: number;
}

/** The client's end of a connection: Pipit's calls as gRPC's. */
export class GrpcClientConnection implements ClientConnection, CallOwner {
  readonly address: string;
  /** Other servers than ours do not tell it. */
  server: ServerIdentity | undefined = undefined;
  openCalls = 0;
  readonly #http2: Http2ClientConnection;
  readonly #options: ConnectOptions;
  readonly #share: GrpcShare;
  readonly #messages: MessageShare;
  readonly #blocks = new Map<Method, MethodBlocks>();
  #readsPacked = false;
  /** One-way calls that wait for the connection. */
  readonly #unwritten: GrpcClientCall[] = [];
  /** Calls whose caller waits for the word to send. */
  readonly #unaccepted: GrpcClientCall[] = [];
  /** Those that the server was asked about. */
  #asked: readonly GrpcClientCall[] = [];

  constructor(streams: ByteTransport, address: string, options: ConnectOptions, share: GrpcShare) {
    const { clock, limits, serverName, connectTimeoutMs, handler } = options;
    this.address = address;
    this.#options = options;
    this.#share = share;
    const held = new HeldBytes(share.held);
    this.#http2 = new Http2ClientConnection(streams, address, {
      clock,
      limits: http2Limits(limits),
      slabs: share.slabs,
      reader: share.reader,
      serverName,
      connectTimeoutMs,
      keepaliveMs: limits.keepaliveMs,
      keepaliveTimeoutMs: limits.keepaliveTimeoutMs,
      events: {
        onConnected: () => {
          for (const call of this.#unwritten.splice(0)) this.settleWhenWritten(call);
          handler.onReady();
        },
        onRoom: () => handler.onRoom?.(),
        onDraining: () => handler.onDraining(),
        onSpoken: () => {
          this.#askSoon();
          if (this.isNarrow) handler.onRoom?.();
        },
        onRead: () => clock.soon(() => this.#acceptAsked()),
        onExtension: (type, payload) => {
          if (type === identityFrame) this.server = decodeIdentity(payload);
        },
        onClosed(error) {
          held.close();
          handler.onClosed(error);
        },
      },
    });
    this.#messages = share.messages(this.#http2.session, limits, held);
  }

  get state(): ClientConnection["state"] {
    return this.#http2.state;
  }

  get peer(): StreamPeer | undefined {
    return this.#http2.peer;
  }

  get heard(): boolean {
    return this.#http2.session.isReady;
  }

  get receivedAtMs(): number {
    return this.#http2.receivedAtMs;
  }

  get lostBy(): RpcError | undefined {
    return this.#http2.lostBy;
  }

  get available(): boolean {
    return this.#http2.canOpen;
  }

  get isNarrow(): boolean {
    return this.#http2.session.isNarrow;
  }

  onReadsPacked(): void {
    if (this.#readsPacked) return;
    this.#readsPacked = true;
    this.#blocks.clear(); // those of methods that ask for it change
  }

  ping(): boolean {
    return this.#http2.ask();
  }

  start(call: OutgoingCall): OutgoingStream {
    const { method } = call;
    const blocks = this.#blocks.get(method) ?? this.#blocksOf(method);
    const fields = requestFields(call);
    const grpcCall = new GrpcClientCall(this.#messages, this, call, blocks.format, blocks.packs);
    const block = this.#blockFor(blocks, call.leftMs, call.retriesLent);
    this.openCalls++;
    if (blocks.isPlain && fields === noFields && call.requestBytes === undefined) {
      grpcCall.stream = this.#http2.begin(grpcCall);
      return grpcCall.sendAll(block);
    }
    grpcCall.stream = this.#http2.open(grpcCall, block, fields, false);
    if (streamsInput(method)) return this.#accepted(grpcCall);
    grpcCall.writeRequest();
    return streamsOutput(method) ? this.#accepted(grpcCall) : grpcCall;
  }

  /** A one-way call ends for its caller when it is written, which is at the end of this turn. */
  settleWhenWritten(call: GrpcClientCall): void {
    if (this.state === "connecting") this.#unwritten.push(call);
    else this.#options.clock.soon(() => call.settle());
  }

  close(): void {
    this.#http2.close();
  }

  destroy(error?: RpcError): void {
    this.#http2.destroy(error);
  }

  /**
   * Our own servers say when they take a call. Others do not, so there the caller may begin to send as soon as the server has read the head of the
   * request and has not refused it. What is taken from a stream of requests before that could be lost.
   */
  #accepted(call: GrpcClientCall): GrpcClientCall {
    if (this.server !== undefined) return call;
    this.#unaccepted.push(call);
    if (this.#http2.session.isReady && this.#unaccepted.length === 1) this.#askSoon();
    return call;
  }

  /** In a moment, for all calls of this turn; and since a server of ours says who it is right after it has said that it speaks HTTP/2. */
  #askSoon(): void {
    this.#options.clock.soon(() => this.#ask());
  }

  #ask(): void {
    if (this.server !== undefined) this.#unaccepted.length = 0;
    if (this.#asked.length > 0 || this.#unaccepted.length === 0 || this.state === "closed") return;
    this.#asked = this.#unaccepted.splice(0);
    this.#http2.session.askWhetherRead();
  }

  #acceptAsked(): void {
    const calls = this.#asked;
    this.#asked = [];
    for (const call of calls) call.accept();
    this.#ask();
  }

  #blocksOf(method: Method): MethodBlocks {
    const format = this.#share.formats.of(method);
    for (const [name, value] of Object.entries({ ":path": format.path, ...format.fields })) {
      assertFieldValue(`Header ${name}`, value);
    }
    const packs = method.compress && this.#readsPacked;
    const isPlain = method.kind === "unary" && !packs;
    const blocks = {
      format,
      packs,
      isPlain,
      byFields: new Map(),
      last: undefined,
      retriesLent: 0,
      lowMs: 0,
      highMs: 0,
    };
    this.#blocks.set(method, blocks);
    return blocks;
  }

  #blockFor(blocks: MethodBlocks, leftMs: number, retriesLent: number): HeaderBlock {
    const { last, lowMs, highMs } = blocks;
    const isLast = last !== undefined && leftMs <= highMs && leftMs > lowMs && retriesLent === blocks.retriesLent;
    return isLast ? last : this.#findBlock(blocks, leftMs, retriesLent);
  }

  #findBlock(blocks: MethodBlocks, leftMs: number, retriesLent: number): HeaderBlock {
    const fields = commonFields(formatTimeout(leftMs), retriesLent);
    const key = fields.join(" ");
    let block = blocks.byFields.get(key);
    if (block === undefined) {
      const all = this.#fieldsOf(blocks.format);
      if (blocks.packs) all.push("grpc-encoding", packedBy);
      // The server's table keeps the first ones, which are the usual ones. Others would fill it.
      block = blocks.byFields.size === 0 ? new HeaderBlock(all.concat(fields)) : new HeaderBlock(all, fields);
      blocks.byFields.set(key, block);
    }
    blocks.last = block;
    blocks.retriesLent = retriesLent;
    // Times from here up to the rounded one have the same text.
    blocks.lowMs = leftMs === Number.POSITIVE_INFINITY ? Number.MAX_VALUE : leftMs - 1e-9;
    blocks.highMs = roundTimeout(leftMs);
    return block;
  }

  #fieldsOf({ path, fields: own }: MethodFormat): string[] {
    const { serverName } = this.#options;
    const authority = serverName ?? (this.address.startsWith("unix:") ? "localhost" : this.address);
    const fields = {
      ":method": "POST",
      ":scheme": this.#share.scheme,
      ":path": path,
      // Non-ASCII characters of a host are percent-encoded (RFC 3986, section 3.2.2).
      ":authority": authority.replace(/[^\x21-\x7e]+/g, (text) => encodeURIComponent(text)),
      te: "trailers",
      "content-type": "application/grpc",
      "user-agent": userAgent,
      "grpc-accept-encoding": acceptedEncodings,
      ...own,
    };
    return Object.entries(fields).flat();
  }
}
