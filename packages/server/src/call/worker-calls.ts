import type { Clock } from "@pipit/core";
import { extendRequest, type WheelEntry, type WheelSlot } from "@pipit/core/internal";
import type { ServerCall } from "./server-call.ts";

/** How long a handler keeps its concurrency slot after its call has ended, in ms. Cloudflare stops it after 30 s. */
const graceMs = 25_000;

/** Marks a call as scheduled, so that it calls `remove` when it ends. */
const scheduled: WheelSlot = { first: undefined };

/**
 * Replaces the deadline wheel on Cloudflare Workers, where a timer ends with the request that set it, and cannot end
 * another request's call. So each call gets its own timer. Its request is extended until the handler has ended: a
 * handler that the runtime stops would never release its concurrency slot, memory or idempotency key.
 */
export class WorkerCalls {
  readonly #clock: Clock;
  readonly #running = new Map<WheelEntry, { stopTimer: () => void; readonly endRequest: () => void }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A call without a deadline gets a timer too: the runtime fails a request that waits only for another request. */
  add(call: WheelEntry): void {
    if (this.#running.has(call)) return;
    call.wheelSlot = scheduled;
    const stopTimer = this.#clock.after(call.deadlineMs - this.#clock.now(), () => call.onDeadline());
    this.#running.set(call, { stopTimer, endRequest: extendRequest() });
  }

  /** The call has ended for its caller. */
  remove(call: WheelEntry): void {
    const running = this.#running.get(call);
    if (running === undefined) return;
    running.stopTimer();
    running.stopTimer = this.#clock.after(graceMs, () => (call as ServerCall).release());
  }

  /** The call's handler has ended, or will never run. */
  release(call: WheelEntry): void {
    const running = this.#running.get(call);
    this.#running.delete(call);
    running?.stopTimer();
    running?.endRequest();
  }

  /** Does nothing: only a call's own request can end it. */
  clear(): void {}
}
