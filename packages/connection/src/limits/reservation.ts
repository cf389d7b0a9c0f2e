/**
 * What memory is reserved for:
 *
 * - `call`: the only request or reply of a call
 * - `demand`: a stream item that its reader waits for. It is consumed on arrival, so it holds the memory only briefly
 * - `prefetch`: any other stream item
 */
export type Purpose = "call" | "demand" | "prefetch";

/** A reservation of bytes in the process-wide memory budget, for a message that is received or decompressed. */
export interface Reservation {
  /** Whether the reserved memory may be used. False while the reservation waits, and after its release. */
  readonly isGranted: boolean;
  /** Turns a waiting `prefetch` into a `demand`, because the reader now waits for the item. */
  demand(): void;
  /** Returns the reserved bytes to the memory budget, or cancels the wait for them. Later invocations do nothing. */
  release(): void;
}

/** What the headers say about a call whose request needs memory. */
export interface AwaitedCall {
  readonly deadlineMs?: number | undefined;
}
