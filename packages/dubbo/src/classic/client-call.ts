import { type Handled, type OutgoingCall, type OutgoingStream, RpcError } from "@pipit/core";
import type { MethodTypes } from "../calls/method-types.ts";
import type { Frame } from "./frames.ts";
import { readReply } from "./read-reply.ts";

/** One call of a client: reports what comes back. */
export class ClassicClientCall implements OutgoingStream {
  readonly id: number;
  readonly writable = false;
  readonly #call: OutgoingCall;
  readonly #types: MethodTypes;
  readonly #onCancel: (call: ClassicClientCall) => void;

  constructor(id: number, call: OutgoingCall, types: MethodTypes, onCancel: (call: ClassicClientCall) => void) {
    this.id = id;
    this.#call = call;
    this.#types = types;
    this.#onCancel = onCancel;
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

  cancel(): void {
    this.#onCancel(this);
  }

  /** Another attempt encodes the request again. */
  takeRequestBytes(): undefined {
    return undefined;
  }

  /** A one-way call ends for its caller when it is written. */
  settle(): void {
    this.#call.onReply(undefined, undefined, this.#call.retriesLent);
  }

  onResponse(frame: Frame): void {
    const { validatorScope, retriesLent } = this.#call;
    // If the contract validates what the server sent, that is done where the call was made.
    const read =
      validatorScope === undefined
        ? readReply(frame, this.#types)
        : validatorScope.runInAsyncScope(readReply, undefined, frame, this.#types);
    const returned = Math.max(0, retriesLent - read.retriesUsed);
    if (read.metadata !== undefined) this.#call.onMetadata(read.metadata);
    if (read.error === undefined) this.#call.onReply(read.reply, read.trailers, returned);
    else this.fail(read.error, read.error.handled ?? "maybe", read.isRefused, returned);
  }

  fail(error: RpcError, handled: Handled, refused = false, retriesReturned: number = this.#call.retriesLent): void {
    const known = RpcError.with(error, error.message, { handled });
    this.#call.onFailure({ error: known, handled, refused, retriesReturned });
  }
}
