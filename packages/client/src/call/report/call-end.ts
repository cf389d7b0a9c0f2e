import type { CallEnd, CallOptions, CallRecord, Metadata, RpcError } from "@pipit/core";
import { callListener } from "@pipit/core/internal";
import { recordAt, recordOf } from "./call-report.ts";
import type { Call } from "../state/call.ts";
import { internalOf } from "../state/internal-options.ts";
import { replyMetadata } from "./reply-metadata.ts";
import type { Turn } from "../../time/turn-clock.ts";
import { runForCall } from "../state/call-scope.ts";
import { callEnd } from "../../support/diagnostics.ts";

/** Reports the end of the call to `onEnd` and to the diagnostics channel. */
export function reportEnd(call: Call, error: RpcError | undefined): void {
  const record = error?.record ?? recordOf(call);
  const end = {
    metadata: replyMetadata(call),
    trailers: call.rare?.replyTrailers,
    record,
    ...(error === undefined ? {} : { error }),
  };
  runForCall(call, () => {
    if (callEnd.hasSubscribers) {
      callEnd.publish({ call: call.watched ?? {}, method: call.method, target: record.target, record, error });
    }
    callOnEnd(call.options, end);
  });
}

/** Reports a call's end to the wrapper around it (interceptors or a fallback) and to the caller's `onEnd`, if any. */
export function callOnEnd(options: CallOptions | undefined, end: CallEnd): void {
  internalOf(options)?.layer?.onEnd(end);
  if (options?.onEnd !== undefined) callListener(() => options.onEnd?.(end));
}

/** Reports a call's end to the wrapper around it, such as the interceptors or a fallback, if there is one. */
export function reportToLayer(call: Call, error: RpcError | undefined): void {
  internalOf(call.options)?.layer?.onEnd(new InnerEnd(call, error));
}

/** A finished call's outcome, for interceptors and fallbacks. Its attempt history is built only when it is read. */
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
