// State that most calls never need, in three groups that a `ServerCall` allocates on first use. As its own fields, each
// would cost every call 8 bytes and 1.5 ns.
import type { Metadata, Peer, RpcError } from "@pipit/core";
import type { CallDependent, CallEnvironment, ItemStream, RetryPurse } from "@pipit/core/internal";
import type { ClaimedCall } from "./claimed-call.ts";

/** The lazily created members of a handler's `Context`, such as metadata and trailers, which most calls never use. */
export class ContextState {
  metadata: Metadata | undefined = undefined;
  replyMetadata: Metadata | undefined = undefined;
  trailers: Metadata | undefined = undefined;
  retries: RetryPurse | undefined = undefined;
  peer: Peer | undefined = undefined;
  /** The authenticated user that the `identify` hook returned; `userId` is that user's id. */
  user: unknown = undefined;
  userId: string | undefined = undefined;
}

/** Whether a call was cancelled, and who must be notified of it. */
export class CancelState {
  /** Why the call was cancelled; undefined if it was not. */
  reason: RpcError | undefined = undefined;
  /** Controls the handler's `signal`. */
  controller: AbortController | undefined = undefined;
  /** The nested calls and pending validators that must be notified when this call is cancelled. */
  dependents: Set<CallDependent> | undefined = undefined;
  /** Whether the handler has returned since the cancellation. */
  handlerEnded = false;
}

/** State needed only by streaming, queued, deduplicated (`once`), timed or mounted calls. Allocated on demand. */
export class RunState {
  environment: CallEnvironment | undefined = undefined;
  requests: ItemStream<unknown> | undefined = undefined;
  wake: (() => void) | undefined = undefined;
  whenEnded: (() => void) | undefined = undefined;
  claimed: ClaimedCall | undefined = undefined;
  /** Whether the call keeps running after its connection closed, as `once` and one-way calls do. */
  outlived = false;
  holdsSlot = true;
  releasedEarly = false;
  arrivedAtMs: number | undefined = undefined;
}
