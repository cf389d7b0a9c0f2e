import type { OutgoingCall, OutgoingStream } from "@pipit/core";
import type { BulkSend } from "./output/bulk-send.ts";
import type { ClientBinding } from "./bindings/client-bindings.ts";
import type { RequestBatch } from "./request-batch.ts";
import type { SessionStream, StreamState } from "./messages/stream-state.ts";

/** What a {@link StreamAtClient} asks of its session. */
export interface StreamAtClientOwner {
  canSend(stream: StreamAtClient): boolean;
  sendItem(stream: StreamAtClient, item: unknown): void;
  endInput(stream: StreamAtClient): void;
  consumed(stream: StreamAtClient, bytes: number): void;
  cancel(stream: StreamAtClient): void;
  requestBytesOf(stream: StreamAtClient): Uint8Array | undefined;
}

/** Ordinal of a call whose request has not been written. */
export const unwritten: number = Number.POSITIVE_INFINITY;

/** One call on a connection, at the client. */
export class StreamAtClient implements SessionStream, OutgoingStream {
  readonly id: number;
  state: StreamState | undefined = undefined;
  /** Undefined once the call has ended for its caller. */
  call: OutgoingCall | undefined;
  readonly binding: ClientBinding;
  /** The how many-th call of the connection this is; {@link unwritten} while its request is being packed. */
  ordinal: number;
  /** The requests that are flushed together with this one; undefined while it is being packed. */
  batch: RequestBatch | undefined = undefined;
  /** Position of the request in the bytes of the batch. */
  bodyStart = 0;
  bodyEnd = 0;
  /** The request if it is not in the batch: a copy, or a long message that is being sent. */
  apart: BulkSend | Uint8Array | undefined = undefined;
  readonly #session: StreamAtClientOwner;

  constructor(session: StreamAtClientOwner, call: OutgoingCall, binding: ClientBinding, id: number, ordinal: number) {
    this.id = id;
    this.#session = session;
    this.call = call;
    this.binding = binding;
    this.ordinal = ordinal;
  }

  /** Retries that the call lent to the server for nested calls. */
  get retriesLent(): number {
    return this.call === undefined ? 0 : this.call.retriesLent;
  }

  get writable(): boolean {
    return this.call !== undefined && this.#session.canSend(this);
  }

  send(item: unknown): void {
    if (this.call !== undefined) this.#session.sendItem(this, item);
  }

  endInput(): void {
    if (this.call !== undefined) this.#session.endInput(this);
  }

  release(bytes: number): void {
    this.#session.consumed(this, bytes);
  }

  cancel(): void {
    this.#session.cancel(this);
  }

  takeRequestBytes(): Uint8Array | undefined {
    return this.#session.requestBytesOf(this);
  }
}
