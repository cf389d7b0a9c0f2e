import type { Clock, RpcError } from "@pipit/core";
import type { WheelEntry } from "@pipit/core/internal";
import type { ClientStats } from "./stats.ts";

/** Counts a client's calls, and lists those that are on no connection, so that closing the client can end them. */
export class OpenCalls {
  readonly counts: Record<keyof ClientStats["calls"], number> = {
    started: 0,
    succeeded: 0,
    failed: 0,
    retries: 0,
    hedges: 0,
  };
  /** Calls that wait before they are sent. They are cancelled as soon as the client begins to close. */
  readonly waiting: Set<{ cancel(error: RpcError): void }> = new Set();
  /** Dispatchers in retry backoff, and calls that `failback` has queued. They too fail when the client begins to close. */
  readonly backingOff: Set<{ fail(error: RpcError): void }> = new Set();
  /** Dispatchers that wait for their credentials or files. They fail when the grace period of closing is over. */
  readonly awaitingCaller: Set<{ fail(error: RpcError): void }> = new Set();
  /** Open calls without a deadline. Tracked here because the deadline timer wheel does not hold them. */
  readonly withoutDeadline: Set<WheelEntry> = new Set();
  /** Whether the client has begun to close. */
  closed = false;
  /** The number of open dispatchers. */
  inFlight = 0;
  /** Called when the last open call ends. Set while the client is closing. */
  onIdle: (() => void) | undefined = undefined;

  /** Ends the calls that get no grace period. */
  endWaiting(reason: RpcError): void {
    for (const call of Array.from(this.waiting)) call.cancel(reason);
    for (const dispatcher of Array.from(this.backingOff)) dispatcher.fail(reason);
  }

  /** Resolves when the last open call ends, or after `graceMs`. */
  idle(clock: Clock, graceMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        this.onIdle = undefined;
        resolve();
      };
      const cancel = clock.after(graceMs, done);
      this.onIdle = done;
    });
  }

  /** Ends the calls that are left after the grace period, once all connections are closed. */
  endRemaining(reason: RpcError): void {
    for (const dispatcher of [...this.backingOff, ...this.awaitingCaller]) dispatcher.fail(reason);
  }
}
