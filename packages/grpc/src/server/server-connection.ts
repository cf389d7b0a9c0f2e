import {
  type ByteStream,
  type CallAcceptor,
  type CallSource,
  type Clock,
  RpcError,
  type ServeOptions,
  type StreamPeer,
} from "@pipit/core";
import { uniform } from "@pipit/core/internal";
import { HeldBytes, probeStatus } from "@pipit/connection/unstable";
import { ErrorCode } from "../http2/frames.ts";
import { fieldOf, type RequestHead } from "../http2/headers.ts";
import { HeaderBlock } from "../http2/hpack-encoder.ts";
import type { Http2Stream } from "../http2/http2-stream.ts";
import { Http2ServerConnection } from "../http2/server-connection.ts";
import { statusToFields } from "../rules/status.ts";
import { parseTimeout } from "../rules/timeout.ts";
import { acceptedEncodings, packedBy, readsPacked } from "../rules/compression.ts";
import { failureFields, noFields, noMethodText, readCallFields, userAgent } from "../calls/call-fields.ts";
import type { Formats, Lookup } from "../formats/formats.ts";
import type { GrpcShare } from "../calls/grpc-share.ts";
import { findHealth, type HealthSource } from "../services/health.ts";
import { encodeIdentity, identityFrame } from "../calls/extension-frames.ts";
import { http2Limits } from "../calls/http2-limits.ts";
import type { MessageShare } from "../calls/message-share.ts";
import { GrpcServerCall, type Route } from "./server-call.ts";

// Shared by all connections, since each idle one counts.
const okFields = [":status", "200", "content-type", "application/grpc", "grpc-accept-encoding", acceptedEncodings];
const packedFields = [...okFields, "grpc-encoding", packedBy];
const okEndFields = ["grpc-status", "0"];

/** What the head of a request is for: a method, or nothing here, with the whole answer. */
interface Findings {
  readonly route?: Route;
  readonly answer?: RpcError | HeaderBlock;
}

const emptyMessage = new Uint8Array(5);

/** How long clients that {@link FoundMethod.needsNotice} may call on, in milliseconds. */
const noticeMs = 1_000;

/** The server's end of a connection: gRPC's calls as Pipit's. */
export class GrpcServerConnection implements HealthSource {
  readonly acceptor: CallAcceptor;
  readonly identity: unknown;
  readonly source: CallSource = { running: 0 };
  readonly messages: MessageShare;
  readonly http2: Http2ServerConnection;
  /** Header blocks that all calls share. */
  readonly okHead: HeaderBlock = new HeaderBlock(okFields);
  readonly okEnd: HeaderBlock = new HeaderBlock(okEndFields);
  readonly failedEnd: HeaderBlock = new HeaderBlock(noFields);
  #packedHead: HeaderBlock | undefined = undefined;
  #needsNotice = false;
  readonly #share: GrpcShare;
  readonly #clock: Clock;
  readonly #maxStreams: number;
  #isDraining = false;
  #drainListeners: Set<() => void> | undefined = undefined;

  constructor(stream: ByteStream, options: ServeOptions, share: GrpcShare) {
    const { clock, limits, acceptor } = options;
    this.acceptor = acceptor;
    this.identity = options.caller;
    this.#share = share;
    this.#clock = clock;
    this.#maxStreams = limits.maxStreams;
    const held = new HeldBytes(share.held);
    this.http2 = new Http2ServerConnection(stream, {
      clock,
      limits: http2Limits(limits),
      slabs: share.slabs,
      reader: share.reader,
      keepaliveMs: limits.keepaliveMs,
      keepaliveTimeoutMs: limits.keepaliveTimeoutMs,
      onRequest: (_session, request, head, hasBody) => this.#onRequest(request, head, hasBody),
      onClosed() {
        held.close();
        stopAging?.();
        options.onGone();
      },
    });
    const { maxConnectionAgeMs: ageMs } = share;
    // Not all at the same time: those that came together would also come back together.
    const drain = (): void => this.drain();
    const spread = 0.9 + 0.2 * uniform(options.random);
    const stopAging = ageMs === undefined ? undefined : clock.after(ageMs * spread, drain, { background: true });
    this.http2.session.sender.writeExtension(identityFrame, 0, encodeIdentity(options.identity));
    this.messages = share.messages(this.http2.session, limits, held);
  }

  /** The same as {@link okHead}, for packed replies. */
  get packedHead(): HeaderBlock {
    return (this.#packedHead ??= new HeaderBlock(packedFields));
  }

  get peer(): StreamPeer {
    return this.http2.peer;
  }

  /** Takes no more calls, and closes when the open ones have ended. */
  drain(): void {
    this.#isDraining = true;
    for (const listener of this.#drainListeners ?? []) listener();
    if (!this.#needsNotice) return this.http2.drain();
    this.#clock.after(noticeMs, () => this.http2.drain(), { background: true });
  }

  hasService(name: string): boolean {
    return this.acceptor.services?.().some((service) => service.name === name) === true;
  }

  isServing(): boolean {
    return this.acceptor.ready();
  }

  untilDrain(signal: AbortSignal): Promise<void> {
    if (this.#isDraining || signal.aborted) return Promise.resolve();
    const listeners = (this.#drainListeners ??= new Set());
    return new Promise((resolve) => {
      const done = (): void => {
        listeners.delete(done);
        resolve();
      };
      listeners.add(done);
      signal.addEventListener("abort", done, { once: true });
    });
  }

  /** Writes a message without fields. */
  writeEmpty(stream: Http2Stream): void {
    const { sender } = this.http2.session;
    const frame = sender.beginData();
    const { writer } = sender;
    writer.reserve(emptyMessage.length);
    writer.bytes.set(emptyMessage, writer.pos);
    writer.pos += emptyMessage.length;
    sender.endData(stream, frame, false);
  }

  #onRequest(stream: Http2Stream, head: RequestHead, hasBody: boolean): void {
    const { session } = this.http2;
    // Handlers of calls that the client has cancelled run on, and count until they end.
    if (this.source.running >= this.#maxStreams) return session.reset(stream, ErrorCode.refusedStream);
    const { route } = (head.note ??= this.#findingsOf(head)) as Findings;
    if (route === undefined) return this.#turnDown(stream, head, hasBody);
    if (route.needsNotice === true && !route.isOurs) this.#needsNotice = true;
    const call = new GrpcServerCall(this, stream, route, session.receivedAtMs);
    stream.handler = call;
    if (call.isStream) call.begin();
    if (!hasBody) call.onEnd();
  }

  /** Answers a request that is for no method here: health probes as every port does, others unless another protocol takes them. */
  #turnDown(stream: Http2Stream, head: RequestHead, hasBody: boolean): void {
    const { session } = this.http2;
    const isRead = head.method === "GET" || head.method === "HEAD";
    const health = isRead ? probeStatus(head.path, this.acceptor.ready()) : undefined;
    if (health !== undefined) {
      return session.sender.sendHeaders(stream, new HeaderBlock([":status", String(health)]), [], true);
    }
    const { answer } = head.note as Findings;
    const isForOthers = answer instanceof HeaderBlock || answer?.code === "unimplemented";
    if (isForOthers && this.#share.others?.({ session, stream, head, hasBody }) === true) return;
    if (answer instanceof HeaderBlock) return session.sender.sendHeaders(stream, answer, [], true);
    const status = statusToFields(answer?.code ?? "internal", answer?.message ?? "", undefined);
    const isForPipit = fieldOf(head.fields, "user-agent") === userAgent;
    if (answer?.code === "unimplemented") status.push(...failureFields(answer, undefined, 0, true, isForPipit));
    session.sender.sendHeaders(stream, this.okHead, status, true);
  }

  #findingsOf(head: RequestHead): Findings {
    try {
      const found = this.#route(head);
      return found instanceof HeaderBlock || found instanceof RpcError ? { answer: found } : { route: found };
    } catch (error) {
      // The contract does not fit the `.proto`.
      return { answer: RpcError.from(error) };
    }
  }

  /** What a request is for; an error if it is malformed, and a whole answer if it is not gRPC. */
  #route(head: RequestHead): Route | RpcError | HeaderBlock {
    const { fields, path, isCut } = head;
    const { formats } = this.#share;
    const type = fieldOf(fields, "content-type") ?? "";
    if (head.method !== "POST") return new HeaderBlock([":status", "405", "allow", "POST"]);
    if (!/^application\/grpc(?:$|[+;])/.test(type) && type !== formats.contentType)
      return new HeaderBlock([":status", "415"]);
    if (isCut) return new RpcError("resource_exhausted", "The metadata are too long");
    const timeoutMs = timeoutOf(fields, formats);
    if (timeoutMs === undefined) return new RpcError("internal", "The grpc-timeout is malformed");
    const lookup: Lookup = (service, name) => this.acceptor.lookup(service, name);
    const found = formats.find(path, lookup) ?? findHealth(path, lookup, this);
    if (found === undefined) return new RpcError("unimplemented", noMethodText(path));
    const encoding = fieldOf(fields, "grpc-encoding");
    const isOurs = fieldOf(fields, "user-agent") === userAgent;
    const packs = found.method.compress && readsPacked(fields);
    return { ...found, timeoutMs, encoding, isOurs, packs, fields: readCallFields(fields) };
  }
}

/** Infinity if there is none; undefined if it is malformed. */
function timeoutOf(fields: readonly string[], { timeoutField }: Formats): number | undefined {
  const timeout = fieldOf(fields, "grpc-timeout");
  if (timeout !== undefined) return parseTimeout(timeout);
  const ms = timeoutField === undefined ? undefined : fieldOf(fields, timeoutField);
  return ms === undefined ? Number.POSITIVE_INFINITY : parseTimeout(`${ms}m`);
}
