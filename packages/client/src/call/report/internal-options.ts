import type { CallEnd, CallOptions, Method } from "@pipit/core";
import type { CallHost } from "../state/call-host.ts";
import { changed } from "../../support/changed.ts";

/** Key for options that this package passes to its own calls through the layers around them. Not exported by the package. */
export const internal: unique symbol = Symbol("pipit.internal");

/** What stands around a call, such as interceptors or a fallback. */
export interface LayerAround {
  /** As `CallOptions.onEnd`, but costs little, since the record is made when it is read. */
  onEnd(end: CallEnd): void;
}

/** What {@link internal} holds. */
export interface InternalOptions {
  /** Time that the call waited for the concurrency limit, in milliseconds. */
  readonly queuedMs?: number | undefined;
  /** Id of the one endpoint to use. */
  readonly only?: string | undefined;
  /** The request as it was when the caller made the call, from {@link requestNow}. */
  readonly requestBytes?: Uint8Array | undefined;
  readonly layer?: LayerAround | undefined;
  /** Whether the caller gave no options, so that there are no names to check. */
  readonly bare?: boolean | undefined;
}

/**
 * Encodes the request of a call that is made later, so that changes to the caller's object in between do not change what is sent. Gives
 * `undefined` if there are interceptors, which may change the request, or if it does not encode, which the call itself then reports.
 */
export function requestNow(core: CallHost, method: Method, request: unknown): Uint8Array | undefined {
  if (method.kind !== "unary" || core.interceptors.length > 0) return undefined;
  try {
    return core.encodeRequest(method, request);
  } catch {
    return undefined;
  }
}

/** Call options with internal ones. Spreading them keeps those. */
export interface WithInternal extends CallOptions {
  readonly [internal]?: InternalOptions | undefined;
}

/** The internal options, if there are any. */
export function internalOf(options: CallOptions | undefined): InternalOptions | undefined {
  const ours: WithInternal | undefined = options;
  return ours?.[internal];
}

/** Whether the caller gave no options. */
export function isBare(options: CallOptions): boolean {
  return internalOf(options)?.bare === true;
}

/** A copy of the options with more internal ones. */
export function withInternal(options: CallOptions | undefined, more: InternalOptions): WithInternal {
  return changed(options ?? {}, { [internal]: changed(internalOf(options) ?? {}, more) });
}
