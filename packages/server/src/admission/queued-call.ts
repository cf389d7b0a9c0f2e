import type { CallSource } from "@pipit/core";
import type { WheelEntry, WheelSlot } from "@pipit/core/internal";
import type { Waiting } from "./admission.ts";
import type { ServerCall } from "../call/server-call.ts";

/** A call in the admission queue. Leaves it when it may run, is cancelled, or has waited too long. */
export class QueuedCall implements Waiting, WheelEntry {
  readonly call: ServerCall;
  readonly source: CallSource;
  readonly criticality: 0 | 1 | 2;
  readonly answerByMs: number;
  /** When the call stops waiting in the admission queue: at its deadline, or after `maxQueueWaitMs`. */
  readonly deadlineMs: number;
  wheelSlot: WheelSlot | undefined = undefined;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  readonly #onGone: (queued: QueuedCall) => void;

  /** Wraps a call for the admission queue. `onGone` is called if the wait times out or the call is cancelled. */
  constructor(call: ServerCall, maxWaitMs: number, onGone: (queued: QueuedCall) => void) {
    this.call = call;
    this.source = call.incoming.source;
    this.criticality = call.incoming.criticality;
    this.answerByMs = call.deadlineMs;
    this.deadlineMs = Math.min(call.deadlineMs, call.core.clock.now() + maxWaitMs);
    this.#onGone = onGone;
  }

  /** Starts a queued call's wait: subscribes to its cancellation, and sets its timeout unless `expires` is false. */
  wait(expires = true): void {
    const { call } = this;
    call.incoming.handler = call;
    call.whenEnded(() => this.#gone());
    if (expires) call.core.wheel.add(this);
  }

  /** Stops waiting, because the call was admitted or evicted. Returns the call. */
  leave(): ServerCall {
    this.call.whenEnded(undefined);
    this.call.core.wheel.remove(this);
    return this.call;
  }

  onDeadline(): void {
    this.#gone();
  }

  #gone(): void {
    this.leave();
    this.#onGone(this);
  }
}
