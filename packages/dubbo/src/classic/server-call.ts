import type { CallSource, IncomingCall, IncomingHandler, Metadata, Method, RpcError, StreamPeer } from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";
import {
  type Attachments,
  type CallFacts,
  failureAttachments,
  replyAttachments,
  writeAttachments,
} from "../calls/attachments.ts";
import { builtInOf } from "../calls/echo.ts";
import { writeException } from "../calls/exceptions.ts";
import type { MethodTypes } from "../calls/method-types.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { Status } from "./frames.ts";
import { Result, withAttachments } from "./read-reply.ts";
import type { ReadRequest } from "./read-request.ts";
import type { ClassicServerConnection } from "./server-connection.ts";

/** One call at a server. */
export class ClassicServerCall implements IncomingCall {
  readonly method: Method;
  readonly id: bigint;
  readonly deadlineMs: number;
  readonly metadata: Metadata | undefined;
  readonly attempt: number;
  readonly traceparent: string | undefined;
  readonly idempotencyKey: string | undefined;
  readonly retriesLent: number;
  readonly criticality: 0 | 1 | 2;
  readonly protocol = "dubbo";
  readonly writable = false;
  handler: IncomingHandler | undefined = undefined;
  /** Whether the call has not ended. */
  open = true;
  readonly #connection: ClassicServerConnection;
  readonly #types: MethodTypes;
  readonly #isOurs: boolean;
  readonly #readsAttachments: boolean;
  /** Whether the client waits for a reply. */
  readonly hasReply: boolean;
  #request: ReadRequest | undefined;
  /** For the beginning of the reply. */
  #metadata: Metadata | undefined;

  constructor(
    connection: ClassicServerConnection,
    id: bigint,
    { method, types, facts, hasReply }: RequestRoute,
    request: ReadRequest,
    nowMs: number,
  ) {
    this.#connection = connection;
    this.id = id;
    this.method = method;
    this.#types = types;
    this.hasReply = hasReply;
    this.#request = request;
    this.#readsAttachments = request.readsAttachments;
    this.#isOurs = facts.isOurs;
    this.deadlineMs = nowMs + facts.timeoutMs;
    this.metadata = facts.metadata;
    this.attempt = facts.attempt;
    this.traceparent = facts.traceparent;
    this.idempotencyKey = facts.idempotencyKey;
    this.retriesLent = facts.retriesLent;
    this.criticality = facts.criticality;
  }

  get builtIn(): BuiltInMethod | undefined {
    return builtInOf(this.method);
  }

  get peer(): StreamPeer {
    return this.#connection.peer;
  }

  get source(): CallSource {
    return this.#connection.source;
  }

  get identity(): unknown {
    return this.#connection.identity;
  }

  get requestBytes(): Uint8Array {
    return this.#request?.argumentBytes ?? new Uint8Array(0);
  }

  decodeRequest(): unknown {
    const request = this.#request;
    this.#request = undefined;
    if (request === undefined) throw new TypeError("The request has been decoded already");
    return this.#types.toRequest(request.invocation.given, request.argumentBytes.length);
  }

  roundTrip(part: "response" | { readonly error: string }, message: unknown): unknown {
    return this.#types.roundTrip(part, message);
  }

  accept(): void {
    // Only streams are told.
  }

  /** Dubbo has none before the reply, so they come with it. */
  sendMetadata(metadata: Metadata): void {
    this.#metadata = metadata;
  }

  send(): void {
    // Only streams have items.
  }

  release(): void {
    // As above.
  }

  reply(message: unknown, trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    const attachments = replyAttachments(this.#metadata, trailers, this.retriesLent - retriesReturned);
    const isNull = this.#types.isVoid || message === null;
    this.#answer(isNull ? Result.null : Result.value, attachments, (to) => {
      if (!isNull) this.#types.writeReply(to, message);
    });
  }

  end(trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    this.#answer(
      Result.null,
      replyAttachments(this.#metadata, trailers, this.retriesLent - retriesReturned),
      () => undefined,
    );
  }

  fail(error: RpcError, trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    // Java has an exception of its own for a timeout, which comes from this status.
    if (error.code === "deadline_exceeded" && !this.#isOurs) return this.#endWithStatus(error);
    this.#fail(error, trailers, this.retriesLent - retriesReturned, false);
  }

  /** Clients in Java call elsewhere if the response has another status, and not if it has an exception. */
  refuse(error: RpcError): void {
    if (!this.open) return;
    if (this.#isOurs) this.#fail(error, undefined, 0, true);
    else this.#endWithStatus(error);
  }

  /** The server closes now. Clients in Java would wait for the reply until their timeout. */
  abandon(error: RpcError): void {
    if (!this.hasReply) this.cancel(error);
    else if (!this.#isOurs) this.#connection.refuse(this.id, error);
  }

  #endWithStatus(error: RpcError): void {
    this.#finish();
    if (this.hasReply) this.#connection.refuse(this.id, error);
  }

  #fail(error: RpcError, trailers: Metadata | undefined, retriesUsed: number, isRefused: boolean): void {
    const attachments = failureAttachments(error, this.#metadata, trailers, retriesUsed, isRefused, this.#isOurs);
    this.#answer(Result.exception, attachments, (to) => writeException(to.out, this.#types, error));
  }

  /** Ends the call. @throws RpcError `internal` when the value does not encode; the call is still open */
  #answer(result: number, attachments: Attachments, writeValue: (to: HessianWriter) => void): void {
    if (this.hasReply) {
      this.#connection.respond(this.id, Status.ok, (out) => {
        const to = new HessianWriter(out);
        to.int(result + (this.#readsAttachments ? withAttachments : 0));
        writeValue(to);
        if (this.#readsAttachments)
          writeAttachments(new HessianWriter(out), attachments, this.#connection.share.attachments);
      });
    }
    // A getter of the value may have ended the call.
    if (this.open) this.#finish();
  }

  #finish(): void {
    this.open = false;
    this.#request = undefined;
    this.#connection.onCallEnd(this);
  }

  /** The caller has given up, or is gone. */
  cancel(reason: RpcError): void {
    if (!this.open) return;
    const { handler } = this;
    this.#finish();
    handler?.onCancel(reason);
  }
}

/** What a request is for. */
export interface RequestRoute {
  readonly method: Method;
  readonly types: MethodTypes;
  readonly facts: CallFacts;
  readonly hasReply: boolean;
}
