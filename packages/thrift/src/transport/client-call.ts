import { type Handled, type OutgoingCall, type OutgoingStream, RpcError } from "@pipit/core";
import { decodeReply, type Numbered, setReader } from "@pipit/connection/unstable";
import { MessageType } from "../protocol/message-head.ts";
import type { Protocol } from "../protocol/protocol.ts";
import { readApplicationError, readDetails } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import type { MessageOwner } from "./message-output.ts";
import type { ThriftShare } from "./thrift-share.ts";

/** What a call asks of its connection. */
export interface CallOwner {
  readonly share: ThriftShare;
  /** The caller wants no reply any more. */
  forget(call: ThriftClientCall): void;
}

/** One call of a client: reports what comes back. */
export class ThriftClientCall implements OutgoingStream, Numbered, MessageOwner {
  readonly number: number;
  readonly writable = false;
  readonly #owner: CallOwner;
  readonly #call: OutgoingCall;
  readonly #format: MethodFormat;

  constructor(owner: CallOwner, number: number, call: OutgoingCall, format: MethodFormat) {
    this.#owner = owner;
    this.number = number;
    this.#call = call;
    this.#format = format;
  }

  send(): void {
    // Only streams send items.
  }

  endInput(): void {
    // There is one request, which is sent.
  }

  release(): void {
    // Only streams have items to consume.
  }

  /** Thrift has no word for it, so the handler runs on, and its reply is dropped. */
  cancel(): void {
    this.#owner.forget(this);
  }

  get name(): Uint8Array {
    return this.#format.calledAs;
  }

  get seqid(): number {
    return this.number;
  }

  /** Another attempt encodes the request again. */
  takeRequestBytes(): undefined {
    return undefined;
  }

  /** A one-way call ends for its caller when it is written. */
  settle(): void {
    this.#call.onReply(undefined, undefined, this.#call.retriesLent);
  }

  /** The reply is `bytes[start … end)`. */
  onMessage(type: number, protocol: Protocol, bytes: Uint8Array, start: number, end: number): void {
    if (type === MessageType.exception) {
      const { error, handled, isRefused } = readApplicationError(
        protocol,
        setReader(this.#owner.share.reader, bytes, start, end),
        this.#format.calledAs,
      );
      return this.fail(error, handled, isRefused);
    }
    if (type !== MessageType.reply) {
      return this.fail(new RpcError("internal", `The server answered with a message of the type ${type}`), "yes");
    }
    let reply: unknown;
    try {
      const id = resultField(protocol, bytes, start);
      if (id !== undefined && id !== 0) return this.#failDeclared(id, protocol, bytes, start, end);
      reply = decodeReply(this.#call, this.#owner.share.reader, this.#format.response, bytes, start, end);
    } catch (error) {
      return this.fail(RpcError.from(error), "yes");
    }
    this.#call.onReply(reply, undefined, this.#call.retriesLent);
  }

  #failDeclared(id: number, protocol: Protocol, bytes: Uint8Array, start: number, end: number): void {
    const [name, declared] = Array.from(this.#format.errors).find(([, one]) => one.id === id) ?? [];
    if (declared === undefined) {
      const text = `The server answered with an exception that the contract lacks, field ${id}`;
      return this.fail(new RpcError("unknown", text), "yes");
    }
    const { reader } = this.#owner.share;
    const data = decodeReply(this.#call, reader, declared.format, bytes, start, end);
    const details = readDetails(protocol, setReader(reader, bytes, start, end));
    if (details !== undefined) {
      const { error, handled } = details;
      return this.fail(RpcError.with(error, error.message, { error: name, data }), handled);
    }
    const { message } = (data ?? {}) as { readonly message?: unknown };
    const text = typeof message === "string" && message !== "" ? message : `The server answered with ${name}`;
    this.fail(new RpcError("failed_precondition", text, { error: name, data }), "yes");
  }

  fail(error: RpcError, handled: Handled, refused = false): void {
    const known = RpcError.with(error, error.message, { handled });
    this.#call.onFailure({ error: known, handled, refused, retriesReturned: this.#call.retriesLent });
  }
}

/** The number of the one field of a result; undefined if it has none, as for functions that return nothing. */
function resultField(protocol: Protocol, bytes: Uint8Array, start: number): number | undefined {
  const head = bytes[start] as number;
  if (head === 0) return undefined;
  if (protocol.name === "binary") return (((bytes[start + 1] as number) << 24) >> 16) | (bytes[start + 2] as number);
  if (head > 15) return head >> 4;
  const from = protocol.input(bytes, start, Math.min(bytes.length, start + 4));
  return from.nextField() ? from.fieldId : undefined;
}
