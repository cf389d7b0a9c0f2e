import { type CallFailure, type Idempotency, isTemporary, type ServerIdentity } from "@pipit/core";
import type { RareState } from "../state/call.ts";

/** What decides whether a call may go only to the instance that got it before. */
export interface CallTies {
  readonly idempotency: Idempotency;
  /** The handler may have run for an earlier attempt. */
  readonly mayHaveRun: boolean;
  /** All instances share one reply store. */
  readonly sharedStore: boolean;
}

/** What is known when an attempt has failed. */
export interface RetrySituation extends CallTies {
  readonly failure: CallFailure;
  /** See {@link isReplayable}. */
  readonly replayable: boolean;
  /** Whether there is an endpoint that this call has not been sent to. */
  readonly untried: boolean;
  /** The attempt failed for want of a connection: the channel reconnects by itself, with its own backoff. */
  readonly unreachable: boolean;
  /** The process that got the attempt; undefined if it has not told its identity. */
  readonly instance: ServerIdentity | undefined;
}

/**
 * What may follow a failed attempt.
 *
 * - `elsewhere`: send it to an untried endpoint, at once and at no cost: it was provably not handled, or it may run
 *   twice and the server seems to lack its method.
 * - `again`: send it again after a backoff, at the cost of one retry.
 * - `same instance`: as `again`, but only to the process that got it before.
 * - `no`: the call fails.
 */
export type RetryVerdict = "elsewhere" | "again" | "same instance" | "no";

/**
 * Law 4 (`docs/architecture.md`): nothing is sent twice, unless the method is `safe`, `idempotent` or `once`, or the attempt was provably
 * not handled. Deadline and budgets are checked afterwards, in `call-retry.ts`.
 */
export function judgeRetry(situation: RetrySituation): RetryVerdict {
  const { failure, idempotency, replayable, untried } = situation;
  const { error, handled, refused } = failure;
  if (!replayable || error.error !== undefined) return "no";
  const retriable =
    error.code === "unavailable" || (error.code === "resource_exhausted" && error.retryAfterMs !== undefined);
  if (refused || handled === "no") {
    // An answer such as `permission_denied` would be the same everywhere. What a server refuses as unknown, another one may have.
    if (!refused && !isTemporary(error.code)) return "no";
    if (error.code === "cancelled" || error.code === "deadline_exceeded") return "no";
    if (belongsWhereItWas(situation)) {
      return retriable && situation.instance !== undefined ? "same instance" : "no";
    }
    if (untried) return "elsewhere";
    return retriable && !situation.unreachable ? "again" : "no";
  }
  if (mayLackMethod(failure)) return untried && isRepeatable(idempotency) ? "elsewhere" : "no";
  if (!retriable) return "no";
  switch (idempotency) {
    case "safe":
    case "idempotent":
      return "again";
    case "once":
      if (situation.sharedStore) return "again";
      return situation.instance === undefined ? "no" : "same instance";
    case "none":
      return "no";
    default:
      return idempotency satisfies never;
  }
}

/**
 * Whether the server seems to lack the method. Unless it refused the call, this does not prove that no handler ran:
 * applications answer `unimplemented` too, for example with the status of a nested call (gRFC A6).
 */
export function mayLackMethod({ error, handled, refused }: CallFailure): boolean {
  return error.code === "unimplemented" && error.error === undefined && (refused || handled === "maybe");
}

/** Law 5: whether this is a `once` call that may have run at one instance, and no other instance could tell. */
export function belongsWhereItWas({ idempotency, mayHaveRun, sharedStore }: CallTies): boolean {
  return idempotency === "once" && !sharedStore && mayHaveRun;
}

/** Whether a call can be sent from its beginning: no reply item was delivered, and no item was taken from a stream of requests. */
export function isReplayable(rare: Pick<RareState, "input" | "itemSeen"> | undefined): boolean {
  return rare?.itemSeen !== true && rare?.input?.touched !== true;
}

/** Whether a method of this idempotency may run more than once. */
export function isRepeatable(idempotency: Idempotency): boolean {
  return idempotency === "safe" || idempotency === "idempotent";
}

/** Retries that a call and all calls nested in it may use together. */
export const treeRetries = 3;

/** Retries lent to the server for nested calls: half of what is left, rounded down, so that one stays here if the connection is lost. */
export function lendRetries(left: number): number {
  return Math.floor(left / 2);
}

/** Most retries that a nested call takes: the largest number that a request can carry. A context made by hand may hold Infinity. */
const mostBorrowed = 255;

/** Retries that a nested call takes from its parent: half of what is left, rounded up. */
export function borrowRetries(left: number): number {
  return Math.min(mostBorrowed, Math.ceil(left / 2));
}
