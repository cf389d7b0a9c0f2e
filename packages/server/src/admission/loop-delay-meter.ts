import type { Clock } from "@pipit/core";

/** Time between two samples of the event loop delay, in milliseconds. Ten samples cover the reported second. */
const sampleEveryMs = 100;
const sampleCount = 10;
/** Samples of event loop delay still taken after the value was last read. Then an idle server has no timer. */
const samplesAfterAsked = 30;

/**
 * Measures event loop delay: how late a timer fires, averaged over the last second. An arriving call waits about as
 * long. Runs only while the value is being read.
 */
export class LoopDelayMeter {
  readonly #clock: Clock;
  readonly #samples: number[] = [];
  #remaining = 0;
  #running = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the mean event loop delay over the last second, in milliseconds; 0 before the first sample. */
  meanMs(): number {
    this.#remaining = samplesAfterAsked;
    if (!this.#running) this.#schedule();
    if (this.#samples.length === 0) return 0;
    let sum = 0;
    for (const sample of this.#samples) sum += sample;
    return sum / this.#samples.length;
  }

  #schedule(): void {
    this.#running = this.#remaining-- > 0;
    if (!this.#running) {
      this.#samples.length = 0;
      return;
    }
    const dueMs = this.#clock.now() + sampleEveryMs;
    this.#clock.after(
      sampleEveryMs,
      () => {
        this.#samples.push(Math.max(0, this.#clock.now() - dueMs));
        if (this.#samples.length > sampleCount) this.#samples.shift();
        this.#schedule();
      },
      { background: true },
    );
  }
}
