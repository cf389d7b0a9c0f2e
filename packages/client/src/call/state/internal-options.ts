import type { CallEnd, CallOptions, Method } from "@pipit/core";
import type { CallHost } from "./call-host.ts";
import { changed } from "../../support/changed.ts";

/** Private key in `CallOptions` under which wrappers such as interceptors and fallbacks pass internal options. */
const internal: unique symbol = Symbol("pipit.internal");

/** A layer that encloses a call, such as the interceptors or a fallback. */
export interface LayerAround {
  /**
   * Receives the outcome of a call made inside interceptors or a fallback. Cheaper than `CallOptions.onEnd`, since the
   * call's attempt history is built only on demand.
   */
  onEnd(end: CallEnd): void;
}

/** Call options that only the client's own code sets. Stored in `CallOptions` under the {@link internal} symbol. */
export interface InternalOptions {
  /** Time that the call waited for the concurrency limit, in milliseconds. */
  readonly queuedMs?: number | undefined;
  /** Pins the call to the endpoint with this id. */
  readonly only?: string | undefined;
  /** The request, encoded by {@link requestNow} when the caller made the call. */
  readonly requestBytes?: Uint8Array | undefined;
  readonly layer?: LayerAround | undefined;
}

/**
 * Encodes the request of a deferred call, so that later changes to the caller's object are not sent. Returns
 * `undefined` if interceptors may still change the request, or if encoding fails, which the call reports later.
 */
export function requestNow(core: CallHost, method: Method, request: unknown): Uint8Array | undefined {
  if (method.kind !== "unary" || core.interceptors.length > 0) return undefined;
  try {
    return core.encodeRequest(method, request);
  } catch {
    return undefined;
  }
}

/** Call options plus internal options. Object spread preserves the internal options. */
interface WithInternal extends CallOptions {
  readonly [internal]?: InternalOptions | undefined;
}

/** Returns the options that the client's own code attached to a call's options, if there are any. */
export function internalOf(options: CallOptions | undefined): InternalOptions | undefined {
  const internals: WithInternal | undefined = options;
  return internals?.[internal];
}

/** A new copy of call options. Changing it is much cheaper than copying it again. */
export type CopiedOptions = { -readonly [Name in keyof WithInternal]: WithInternal[Name] };

/** Copies the options, adding internal options. */
export function withInternal(options: CallOptions | undefined, more: InternalOptions): CopiedOptions {
  const outer = internalOf(options);
  const copy: CopiedOptions = options === undefined ? {} : changed(options);
  copy[internal] = outer === undefined ? more : changed(outer, more);
  return copy;
}
