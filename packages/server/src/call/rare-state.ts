import type { Metadata, Peer, RpcError } from "@pipit/core";
import type { CallDependent, ItemStream, RetryPurse } from "@pipit/core/internal";
import type { ClaimedCall } from "./claimed-call.ts";

/**
 * Fields that few calls need: those with streams, `once` calls, those that wait or are cancelled, and those whose handlers use their
 * context. Made when first needed, since a field of {@link ServerCall} costs every call 8 bytes and 1.5 ns even if it is never used.
 */
export class RareState {
  /** The stream that request items are pushed to. */
  requests: ItemStream<unknown> | undefined = undefined;
  /** Called once when the call has ended for its caller. */
  whenEnded: (() => void) | undefined = undefined;
  /** Called when there is room for more reply items. */
  wake: (() => void) | undefined = undefined;
  /** The claim of a `once` call on its key in the reply store. */
  claimed: ClaimedCall | undefined = undefined;
  /** Whether it goes on after its connection was closed, as `once` and one-way calls do. */
  outlived = false;
  /** Whether the handler of a cancelled call has ended, too. */
  handlerEnded = false;
  /** Whether the concurrency slot was released while a hook was still pending. */
  releasedEarly = false;
  /** Why the call was cancelled. */
  cancelled: RpcError | undefined = undefined;
  /** Controls the handler's `signal`. */
  controller: AbortController | undefined = undefined;
  dependents: Set<CallDependent> | undefined = undefined;
  metadata: Metadata | undefined = undefined;
  replyMetadata: Metadata | undefined = undefined;
  trailers: Metadata | undefined = undefined;
  purse: RetryPurse | undefined = undefined;
  peer: Peer | undefined = undefined;
  /** The result of `identify`, and its id. */
  user: unknown = undefined;
  userId: string | undefined = undefined;
  holdsSlot = true;
  /** When the call arrived, if its end will be published. */
  arrivedAtMs: number | undefined = undefined;
}
