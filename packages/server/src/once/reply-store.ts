import type { Awaitable, Code } from "@pipit/core";

/** The stored answer to a `once` call. */
export type StoredReply =
  | { readonly type: "reply"; readonly bytes: Uint8Array }
  | {
      readonly type: "error";
      readonly code: Code;
      readonly message: string;
      /** Name of a declared error, and its data. */
      readonly error?: string | undefined;
      readonly data?: Uint8Array | undefined;
    };

/** Describes the call that a claim is for. Two with the same caller, method and key are attempts of the same call. */
export interface ReplyClaimRequest {
  /** The authenticated caller; empty for anonymous ones. */
  readonly caller: string;
  /**
   * Whom the entry counts for in a store that gives each its share: `caller alice`, or `host 10.0.0.1` for anonymous callers (the /64
   * network for IPv6), since they could easily use many connections or addresses.
   */
  readonly owner: string;
  /** `helloworld.Greeter/sayHello`. */
  readonly method: string;
  /** The caller's idempotency key. */
  readonly key: string;
  /** SHA-256 of the encoded request, in hex. The same key with another request is an error of the caller. */
  readonly requestDigest: string;
  /**
   * SHA-256 of the decoded request, in hex. Unlike `requestDigest` it does not depend on the order of fields, map
   * entries or set elements. Two requests are the same if either digest is present in both and equal. Absent if the
   * request does not decode to plain data. A store that ignores it answers `mismatch` to a reordered request.
   */
  readonly valueDigest?: string | undefined;
  /** Time that the call has left, in milliseconds. The entry must be kept for longer. */
  readonly remainingMs: number;
}

/**
 * What a store answers to a claim.
 *
 * - `claimed`: the call is new, and its handler runs now. Then `commit` is called with the reply; or `release`, if an interceptor refused
 *   the call before the handler began. Exactly one of them is called, once.
 * - `replied`: the call has run, with this reply.
 * - `running`: an earlier attempt is running. `reply` resolves with its reply. If its claim is released, `reply` should reject with
 *   `unavailable`, so that the call is retried.
 * - `mismatch`: the key was used for another request.
 * - `full`: there is no room, and the call must not run.
 * - `lost`: an earlier attempt was claimed by a process that crashed, so the call may have run.
 */
export type ReplyClaim =
  | {
      readonly type: "claimed";
      /**
       * The handler gets it as `context.transaction`. What it does in this transaction is committed together with the reply, or not at all.
       */
      readonly transaction?: unknown;
      /** @param thrown what the handler threw, if the reply is an error: a store may undo the claim and throw `unavailable` instead */
      commit(reply: StoredReply, thrown?: unknown): Awaitable<void>;
      /**
       * Undoes the claim and rolls its transaction back, so that the next attempt can claim the call. Called when the call was refused with
       * `unavailable` or `resource_exhausted`, which ask for a retry; and, if there is a transaction, when the handler failed after it was told
       * to stop. If it is missing, the error is committed as the reply, and every retry gets it.
       */
      release?(): Awaitable<void>;
    }
  | { readonly type: "replied"; readonly reply: StoredReply }
  | { readonly type: "running"; readonly reply: PromiseLike<StoredReply> }
  | { readonly type: "mismatch" }
  | { readonly type: "full"; readonly retryAfterMs: number }
  | { readonly type: "lost" };

/**
 * Stores the replies of `once` calls, so that a retry gets the stored reply and the handler runs only once. A store for several instances
 * must keep its entries where all of them see them, make claims atomically, and answer `lost` for a claim whose process crashed. Clients
 * must then set `retry.sharedReplyStore`.
 */
export interface ReplyStore {
  /** Claims a call before its handler runs. If it rejects, the handler does not run, and the caller gets `internal`. */
  claim(request: ReplyClaimRequest): Awaitable<ReplyClaim>;
}

/** The digests that identify a request. */
export type RequestDigests = Pick<ReplyClaimRequest, "requestDigest" | "valueDigest">;

/** Whether two attempts with the same key carry the same request. */
export function isSameRequest(a: RequestDigests, b: RequestDigests): boolean {
  return a.requestDigest === b.requestDigest || (a.valueDigest !== undefined && a.valueDigest === b.valueDigest);
}
