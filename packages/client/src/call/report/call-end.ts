import type { CallEnd, CallRecord, Metadata, RpcError } from "@pipit/core";
import { recordAt } from "./call-report.ts";
import type { Call } from "../state/call.ts";
import { internalOf } from "../../options/internal-options.ts";
import { replyMetadata } from "./reply-metadata.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** Reports the end of a call to the enclosing layer, if there is one. */
export function reportToLayer(call: Call, error: RpcError | undefined): void {
  internalOf(call.options)?.layer?.onEnd(new InnerEnd(call, error));
}

/** The `CallEnd` that enclosing layers get. The record is built lazily, since most successful calls need none. */
class InnerEnd implements CallEnd {
  readonly error?: RpcError;
  readonly #call: Call;
  readonly #at: Turn;

  constructor(call: Call, error: RpcError | undefined) {
    this.#call = call;
    this.#at = call.core.turn.current();
    if (error !== undefined) this.error = error;
  }

  get metadata(): Metadata | undefined {
    return replyMetadata(this.#call);
  }

  get trailers(): Metadata | undefined {
    return this.#call.rare?.replyTrailers;
  }

  get record(): CallRecord {
    return this.error?.record ?? recordAt(this.#call, this.#at.nowMs);
  }
}
