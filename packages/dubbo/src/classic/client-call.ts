import { UnaryClientCall } from "@pipit/connection/unstable";
import type { OutgoingCall } from "@pipit/core";
import type { MethodTypes } from "../calls/method-types.ts";
import type { Frame } from "./frames.ts";
import { readReply } from "./read-reply.ts";

/** A `dubbo://` call on the client. */
export class ClassicClientCall extends UnaryClientCall {
  readonly #types: MethodTypes;

  constructor(connection: { cancel(id: number): void }, id: number, call: OutgoingCall, types: MethodTypes) {
    super(connection, id, call);
    this.#types = types;
  }

  onResponse(frame: Frame, maxMetadataBytes: number | undefined): void {
    const { validatorScope, retriesLent } = this.call;
    // Validators run in the caller's async context.
    const read =
      validatorScope === undefined
        ? readReply(frame, this.#types, maxMetadataBytes)
        : validatorScope.runInAsyncScope(readReply, undefined, frame, this.#types, maxMetadataBytes);
    const returned = Math.max(0, retriesLent - read.retriesUsed);
    if (read.metadata !== undefined) this.call.onMetadata(read.metadata);
    if (read.error === undefined) this.succeed(read.reply, read.trailers, returned);
    else this.fail(read.error, read.error.handled ?? "maybe", read.isRefused, returned);
  }
}
