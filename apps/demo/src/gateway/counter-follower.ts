/** The present rate is measured over this time, in milliseconds: short enough to show a crash at once, long enough not to flicker. */
const rateWindowMs = 1000;
/** The lowest rate is taken from this much of the past, in milliseconds. */
const quietWindowMs = 10_000;

interface Reading {
  readonly atMs: number;
  readonly total: number;
}

/** What a {@link CounterFollower} needs to continue its total. */
export interface SavedCounter {
  readonly earlierLives: number;
  readonly last: number;
  readonly life?: number | undefined;
}

/**
 * Computes rates from a counter that is read from time to time, and that begins again at 0 when its process restarts. Reads no clock: times
 * are given in milliseconds.
 */
export class CounterFollower {
  readonly #readings: Reading[] = [];
  /** Total of the process's earlier lives. */
  #earlierLives: number;
  #last: number;
  #life: number | undefined;

  constructor(saved?: SavedCounter) {
    this.#earlierLives = saved?.earlierLives ?? 0;
    this.#last = saved?.last ?? 0;
    this.#life = saved?.life;
  }

  get saved(): SavedCounter {
    return { earlierLives: this.#earlierLives, last: this.#last, life: this.#life };
  }

  /** Adds a reading. `life` identifies the run of the process, for example by its process id. */
  read(nowMs: number, life: number, count: number): void {
    if (this.#life !== life) {
      this.#earlierLives += this.#last;
      this.#life = life;
    }
    this.#last = count;
    this.#readings.push({ atMs: nowMs, total: this.total });
    // Keeps one reading older than the window, to compare the oldest one inside it with.
    while ((this.#readings[1]?.atMs ?? nowMs) <= nowMs - quietWindowMs) this.#readings.shift();
  }

  /** The count over all lives. */
  get total(): number {
    return this.#earlierLives + this.#last;
  }

  /** The rate over the last second; 0 if the latest reading is older. */
  perSecond(nowMs: number): number {
    const last = this.#readings.length - 1;
    return nowMs - (this.#readings[last]?.atMs ?? 0) > rateWindowMs ? 0 : this.#rateUntil(last);
  }

  /** The lowest rate in any second of the last ten: a rate without bursts. */
  leastPerSecond(nowMs: number): number {
    const rates = this.#readings.flatMap(({ atMs }, i) => {
      const whole = atMs - (this.#readings[0]?.atMs ?? atMs) >= rateWindowMs && atMs > nowMs - quietWindowMs;
      return whole ? [this.#rateUntil(i)] : [];
    });
    return rates.length === 0 ? 0 : Math.min(...rates);
  }

  /** The rate over the second before a reading, or over less if there are no older readings. */
  #rateUntil(index: number): number {
    const last = this.#readings[index];
    if (last === undefined) return 0;
    const first = this.#readings.findLast(({ atMs }) => atMs <= last.atMs - rateWindowMs) ?? this.#readings[0];
    if (first === undefined || last.atMs <= first.atMs) return 0;
    return ((last.total - first.total) * 1000) / (last.atMs - first.atMs);
  }
}
