import { type Code, isRpcError } from "@pipit/core";
import { isFromCall, messageOf, wrapsFault } from "@pipit/core/internal";
import { attempt } from "@pipit/server/internal";
import type { StoredReply } from "@pipit/server";

/**
 * How a claimed call has ended.
 *
 * - `succeeded`: the handler's writes are committed with the reply.
 * - `rejected`: the handler chose an error. Its writes are rolled back, and the error is stored.
 * - `failed`: a bug, an outage, the error of a nested call, or a fault that the handler has forwarded or wrapped. The
 *   writes are rolled back, which frees the key.
 * - `released`: the handler has not run, or was cancelled. The writes are rolled back, which frees the key.
 */
export type Outcome =
  { readonly type: "succeeded" | "rejected"; readonly reply: StoredReply } | { readonly type: "failed" | "released" };

/** The error of `transactionGuard` if a query has aborted the transaction, and would do so again in a retry. */
export class FailedQuery extends Error {
  constructor(cause: unknown) {
    const remedy = "To go on after a failed query, use ON CONFLICT or a nested transaction";
    super(`A query has aborted the transaction: ${messageOf(cause)}. ${remedy}`, { cause });
  }
}

/** A mistake in the setup of a store, or in a handler's use of its transaction. */
export class Misuse extends TypeError {}

/** Whether a transaction that has failed with this error would fail again in a retry. */
export function isPermanentFailure(error: unknown): boolean {
  // Even `instanceof` throws for some values, such as a revoked proxy.
  return attempt(() => error instanceof FailedQuery || error instanceof Misuse) === true;
}

/** Codes that describe the server's state and not the request, so that a later attempt may succeed. */
const transientCodes: readonly Code[] = [
  "unavailable",
  "deadline_exceeded",
  "resource_exhausted",
  "aborted",
  "cancelled",
  "internal",
  "unknown",
];

/** Classifies a call's result. @param thrown the handler's own error, before it was mapped for the caller */
export function outcomeOf(reply: StoredReply, thrown: unknown): Outcome {
  if (reply.type === "reply") return { type: "succeeded", reply };
  const isDeclared = reply.error !== undefined;
  const isOwn = isRpcError(thrown) && !isFromCall(thrown) && !wrapsFault(thrown);
  return isDeclared || (isOwn && !transientCodes.includes(reply.code))
    ? { type: "rejected", reply }
    : { type: "failed" };
}
