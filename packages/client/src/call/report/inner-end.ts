import type { CallEnd, CallRecord, Metadata, RpcError } from "@pipit/core";
import { recordAt } from "./call-report.ts";
import type { Call } from "../state/call.ts";
import { internalOf } from "./internal-options.ts";
import { replyMetadata } from "./reply-metadata.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** Tells the layer around a call, if there is one, of its end. */
export function tellLayer(call: Call, error: RpcError | undefined): void {
  internalOf(call.options)?.layer?.onEnd(new InnerEnd(call, error));
}

/** The end of a call as the layers around it get it. Its record is made when it is read: most successes need none. */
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
