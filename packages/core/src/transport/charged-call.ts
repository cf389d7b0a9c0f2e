// What the memory budget and the deadlock check know of calls. A transport implements none of it.

/** A queued or running call whose request counts in the memory budget. */
export interface ChargedCall {
  readonly bytes: number;
  /** The call's position among the charged calls of the process. Only the memory budget changes it. */
  index: number;
  /** Whether the call waits for others: it is a stream, or has made a nested call that is still open. */
  readonly mayNeverEnd: boolean;
  /** Whether the call is an idle stream. */
  readonly isStuck?: boolean;
  /** Whether the handler may run until it is cancelled, which a connection that has paused reading would not notice. */
  readonly mayAwaitCancellation: boolean;
}
