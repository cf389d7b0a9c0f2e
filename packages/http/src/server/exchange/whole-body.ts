import { type AwaitedCall, ReassemblyBuffer, type Reservation } from "@pipit/connection/internal";
import { RpcError } from "@pipit/core";
import type { Exchange } from "./exchange.ts";

/** Largest body, in bytes, that fits the smallest flow-control window and therefore needs no reservation. */
const maxUnreservedBytes = 2048;

/** A body of unknown length reserves at most this fraction of the memory budget. The rest is charged as it arrives. */
const reservedFraction = 1 / 16;

/** Collects a body that is one message without an envelope. It gets flow-control credit once memory is reserved. */
export class WholeBody {
  readonly #exchange: Exchange;
  readonly #call: AwaitedCall;
  readonly #buffer = new ReassemblyBuffer();
  readonly #maxBytes: number;
  readonly #limitName: string;
  /** The `content-length`; `maxBytes` if there is none. */
  readonly #totalBytes: number;
  readonly #hasLength: boolean;
  #reservation: Reservation | undefined;
  #reservedBytes = 0;
  #chargedBytes = 0;

  /** @param limitName the option that sets `maxBytes`, for error messages */
  constructor(
    exchange: Exchange,
    call: AwaitedCall,
    contentLength: number | undefined,
    maxBytes: number,
    limitName: string,
  ) {
    this.#exchange = exchange;
    this.#call = call;
    this.#maxBytes = maxBytes;
    this.#limitName = limitName;
    this.#hasLength = contentLength !== undefined;
    this.#totalBytes = contentLength ?? maxBytes;
  }

  /** Whether the body may arrive, as opposed to waiting for memory. */
  get hasCredit(): boolean {
    return this.#reservation?.isGranted !== false;
  }

  /** @throws RpcError if the body is too long */
  append(bytes: Uint8Array, start: number, end: number, isLast: boolean): void {
    const { memory, session } = this.#exchange.connection.messages;
    const size = this.#buffer.size + end - start;
    if (size > this.#maxBytes) throw tooLong(`more than ${this.#maxBytes}`, this.#maxBytes, this.#limitName);
    if (size > this.#totalBytes) throw new RpcError("invalid_argument", "The body is longer than its content-length");
    this.#buffer.append(bytes, start, end, isLast ? size : this.#totalBytes);
    this.#charge(size - (this.hasCredit ? this.#reservedBytes : 0));
    if (isLast || size <= maxUnreservedBytes || this.#reservation !== undefined) return;
    // One more byte than may come, so that a body above the limit shows it.
    const grant = (): void => session.window.request(this.#exchange.stream, this.#totalBytes - this.#buffer.size + 1);
    const mostBytes = this.#hasLength ? Number.POSITIVE_INFINITY : memory.limitBytes * reservedFraction;
    this.#reservedBytes = Math.min(this.#totalBytes - size, mostBytes);
    this.#reservation = memory.reserve(this.#reservedBytes, "call", grant, this.#call);
    if (this.#reservation.isGranted) grant();
  }

  /** Returns the body, and releases its part of the memory budget. */
  take(): Uint8Array {
    const { bytes, size } = this.#buffer;
    this.#buffer.reset();
    this.#reservation?.release();
    this.#charge(0);
    this.#exchange.connection.messages.session.consume(this.#exchange.stream, size);
    // A call is charged for the size of its request, and must not retain much more.
    return size * 2 < bytes.length ? new Uint8Array(bytes.subarray(0, size)) : bytes.subarray(0, size);
  }

  #charge(bytes: number): void {
    const change = Math.max(0, bytes) - this.#chargedBytes;
    this.#chargedBytes += change;
    if (change !== 0) this.#exchange.connection.messages.memory.addBuffered(change);
  }
}

/** The error for a request body above the receive limit. */
export function tooLong(size: number | string, maxBytes: number, limitName: string): RpcError {
  const text = `Request of ${size} bytes: at most ${maxBytes} are accepted (${limitName})`;
  return new RpcError("resource_exhausted", text, { raisedBy: "size limit" });
}
