import type { Method } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";

/** Number of recent call latencies from which the hedging delay, a percentile, is computed. */
const sampleCount = 256;
/** Number of calls between two computations of the latency percentile, each of which sorts the samples. */
const refreshEvery = 32;

const trackersOfCores = new WeakMap<object, Map<string, LatencyTracker>>();

/**
 * Gets a client's latency tracker for a method. Keyed by name, since programs may recreate contracts and proxies.
 *
 * @param core the client's shared state
 * @throws RangeError unless 0 < percentile < 1
 */
export function latencyOf(core: object, { service, name }: Method, percentile: number): LatencyTracker {
  const trackers = getOrInsert(trackersOfCores, core, () => new Map());
  return getOrInsert(trackers, `${service}/${name} ${percentile}`, () => new LatencyTracker(percentile));
}

/** Tracks a percentile of a method's recent latencies, which is used as the hedging delay. */
export class LatencyTracker {
  readonly #percentile: number;
  readonly #samples: number[] = [];
  #count = 0;
  #valueMs: number | undefined;

  /** Creates a tracker of the given latency percentile. @throws RangeError unless 0 < percentile < 1 */
  constructor(percentile: number) {
    if (!(percentile > 0 && percentile < 1)) {
      throw new RangeError(`Option hedge.percentile: expected between 0 and 1, got ${percentile}`);
    }
    this.#percentile = percentile;
  }

  /** The percentile in milliseconds; undefined until enough calls were measured. */
  get valueMs(): number | undefined {
    return this.#valueMs;
  }

  record(elapsedMs: number): void {
    this.#samples[this.#count++ % sampleCount] = elapsedMs;
    if (this.#count % refreshEvery !== 0) return;
    const sorted = [...this.#samples].sort((a, b) => a - b);
    this.#valueMs = sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * this.#percentile))];
  }
}
