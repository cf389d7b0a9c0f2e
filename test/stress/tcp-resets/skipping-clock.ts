import type { Clock } from "@pipit/registry";

/**
 * The system's time, which can also jump ahead to the renewals and health checks that are seconds away.
 *
 * Requests never time out by this clock. So a busy machine fails no life, and a registry must notice a reset by itself.
 */
export class SkippingClock implements Clock {
  readonly #timers = new Set<{ readonly atMs: number; readonly fire: () => void }>();
  #skippedMs = 0;
  #isStopped = false;

  now(): number {
    return performance.timeOrigin + performance.now() + this.#skippedMs;
  }

  /** @param peerTimeoutOptions of a registry's timers, only those of `startPeerTimeout` have options */
  after(ms: number, fn: () => void, peerTimeoutOptions?: object): () => void {
    if (this.#isStopped || peerTimeoutOptions !== undefined) return () => {};
    const cancel = (): boolean => {
      clearTimeout(timeout);
      return this.#timers.delete(timer);
    };
    const timer = { atMs: this.now() + ms, fire: () => void (cancel() && fn()) };
    const timeout = setTimeout(timer.fire, ms).unref();
    this.#timers.add(timer);
    return cancel;
  }

  soon(fn: () => void): void {
    setImmediate(fn);
  }

  /** Fires the timers that are due within `ms`, but none that these start. */
  skip(ms: number): void {
    this.#skippedMs += ms;
    for (const { fire } of [...this.#timers].filter(({ atMs }) => atMs <= this.now())) fire();
  }

  /** Timers that start from now on never fire. */
  stop(): void {
    this.#isStopped = true;
  }
}
