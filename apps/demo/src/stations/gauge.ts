import { setTimeout as sleep } from "node:timers/promises";
import type { Measurement } from "../contracts/index.ts";
import { measure, type SimulatedStation } from "./simulated-line.ts";
import type { MeasurementSource } from "./stream-station.ts";

/** The first measurements of each characteristic come at least this fast, so that the charts have their limits within seconds. */
const warmUp = { count: 150, perSecond: 20 };

/** Options of {@link Gauge}. */
export interface GaugeOptions {
  readonly seed: number;
  readonly station: SimulatedStation;
  /** Measurements per second and characteristic. */
  readonly perSecond: number;
}

/**
 * The gauge of a simulated station. It measures at regular intervals, but only when its values are taken, and keeps those that are not
 * acknowledged: at most one segment of the stream.
 */
export class Gauge implements MeasurementSource {
  readonly #options: GaugeOptions;
  /** Measured and not acknowledged, in order. */
  readonly #kept = new Map<number, Measurement>();
  #nextAtMs = 0;

  constructor(options: GaugeOptions) {
    this.#options = options;
  }

  async take(index: number, signal: AbortSignal): Promise<Measurement> {
    const measured = this.#kept.get(index);
    if (measured !== undefined) return measured;
    const { seed, station, perSecond } = this.#options;
    const { length } = station.characteristics;
    const rate = index <= warmUp.count * length ? Math.max(perSecond, warmUp.perSecond) : perSecond;
    const intervalMs = 1000 / (rate * length);
    const nowMs = performance.now();
    // One interval after the last one. Intervals in which no value was taken are not made up for.
    this.#nextAtMs = Math.max(this.#nextAtMs + intervalMs, nowMs - intervalMs);
    if (this.#nextAtMs > nowMs) await sleep(this.#nextAtMs - nowMs, undefined, { signal });
    const measurement = { station: station.name, sequence: index, ...measure(seed, station, index), time: new Date() };
    this.#kept.set(index, measurement);
    return measurement;
  }

  acknowledged(index: number): void {
    for (const measured of this.#kept.keys()) {
      if (measured > index) return;
      this.#kept.delete(measured);
    }
  }
}
