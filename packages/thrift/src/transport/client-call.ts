import { decodeReply } from "@pipit/connection/internal";
import { UnaryClientCall } from "@pipit/connection/unstable";
import { type OutgoingCall, RpcError } from "@pipit/core";
import { MessageType } from "../protocol/message-head.ts";
import type { Protocol } from "../protocol/protocol.ts";
import { readApplicationError, readDetails } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import type { MessageOwner } from "./write-message.ts";
import type { ThriftContext } from "./thrift-context.ts";

/** A nested call may be cancelled just before its deadline, by its parent's. This fraction of its time allows for that. */
const deadlineTolerance = 0.1;

interface CallOwner {
  readonly traffic: { readonly receivedBytes: number };
  cancel(id: number): void;
  /** The server has refused a call because it is about to close the connection. */
  onServerDraining(): void;
}

/** A Thrift call on the client. Thrift has no cancellation: the handler keeps running, and its reply is dropped. */
export class ThriftClientCall extends UnaryClientCall implements MessageOwner, ReplyTarget {
  declare protected readonly owner: CallOwner;
  readonly format: MethodFormat;
  readonly #timeoutMs: number;
  readonly #receivedBytesAtStart: number;

  constructor(connection: CallOwner, id: number, call: OutgoingCall, format: MethodFormat) {
    super(connection, id, call);
    this.format = format;
    this.#timeoutMs = call.leftMs;
    this.#receivedBytesAtStart = connection.traffic.receivedBytes;
  }

  /** Whether the call has reached its deadline, and its connection has received nothing since it was sent. */
  get hasTimedOutSilently(): boolean {
    const isSilent = this.owner.traffic.receivedBytes === this.#receivedBytesAtStart;
    return isSilent && this.call.leftMs < this.#timeoutMs * deadlineTolerance;
  }

  get name(): Uint8Array {
    return this.format.calledAs;
  }

  get seqid(): number {
    return this.id;
  }

  onServerDraining(): void {
    this.owner.onServerDraining();
  }
}

/** A call that waits for its reply message. */
export interface ReplyTarget extends Pick<UnaryClientCall, "call" | "succeed" | "fail"> {
  readonly format: MethodFormat;
  onServerDraining?(): void;
}

/** Completes a call with the server's reply or exception, whose body is `bytes[start … end)`. */
export function settleCall(
  target: ReplyTarget,
  type: number,
  context: ThriftContext,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const { protocol } = context.style;
  if (type === MessageType.exception) {
    const body = context.reader.reset(bytes, start, end);
    const { error, handled, isRefused, isDraining } = readApplicationError(protocol, body, target.format.calledAs);
    if (isDraining === true) target.onServerDraining?.();
    return target.fail(error, handled, isRefused);
  }
  if (type !== MessageType.reply) {
    return target.fail(new RpcError("internal", `Unexpected Thrift message type ${type} in a response`), "yes");
  }
  let reply: unknown;
  try {
    const id = resultField(protocol, bytes, start);
    if (id !== undefined && id !== 0) return failDeclared(target, id, context, bytes, start, end);
    reply = decodeReply(target.call, context.reader, target.format.response, bytes, start, end);
  } catch (error) {
    return target.fail(RpcError.from(error), "yes");
  }
  target.succeed(reply);
}

function failDeclared(
  target: ReplyTarget,
  id: number,
  { reader, style }: ThriftContext,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const [name, declared] = Array.from(target.format.errors).find(([, one]) => one.id === id) ?? [];
  if (declared === undefined) {
    const text = `The server threw an exception that the contract does not declare (result field ${id})`;
    return target.fail(new RpcError("unknown", text, { raisedBy: "business exception" }), "yes");
  }
  const data = decodeReply(target.call, reader, declared.format, bytes, start, end);
  const details = readDetails(style.protocol, reader.reset(bytes, start, end));
  if (details !== undefined) {
    const { error, handled } = details;
    return target.fail(RpcError.with(error, error.message, { error: name, data }), handled);
  }
  const { message } = (data ?? {}) as { readonly message?: unknown };
  const text = typeof message === "string" && message !== "" ? message : `The server threw the exception ${name}`;
  target.fail(new RpcError("failed_precondition", text, { error: name, data, serverMessage: text }), "yes");
}

/** Returns the id of the field set in a Thrift reply: 0 for success, else an exception's. Undefined if empty. */
function resultField(protocol: Protocol, bytes: Uint8Array, start: number): number | undefined {
  const head = bytes[start] as number;
  if (head === 0) return undefined;
  if (protocol.name === "binary") return (((bytes[start + 1] as number) << 24) >> 16) | (bytes[start + 2] as number);
  if (head > 15) return head >> 4;
  const from = protocol.input(bytes, start, Math.min(bytes.length, start + 4));
  return from.nextField() ? from.fieldId : undefined;
}
