// What the memory budget and the deadlock check know of calls. A transport implements none of it.
import type { Method } from "../contract/contract.ts";
import type { ClientConnection } from "./client-transport.ts";

/** A queued or running call whose request counts in the memory budget. */
export interface ChargedCall {
  readonly bytes: number;
  /** The call's position among the charged calls of the process. Only the memory budget changes it. */
  index: number;
  /** Whether the call waits for others: it is a stream, or has made a nested call that is still open. */
  readonly mayNeverEnd: boolean;
  /** Whether the call is an idle stream, or has made a nested call that waits for memory in this process. */
  readonly isStuck?: boolean;
  /** Whether the handler may run until it is cancelled, which a connection that has paused reading would not notice. */
  readonly mayAwaitCancellation: boolean;
}

/** What a server's deadlock check reads from a call that one of its handlers has made. */
export interface NestedCall {
  /** Where the current attempt was sent. Undefined while there is none. */
  readonly destination?: { readonly connection: ClientConnection; readonly method: Method } | undefined;
}
