import type { Inspected, Specification } from "../contracts/index.ts";
import type { ControlPlan } from "../control-plan.ts";
import { type ChartEventBody, type ChartState, addMeasurement, switchStation } from "./chart.ts";
import type { ChartStore, OwnedChart } from "./chart-store.ts";

/** Old measurements of a characteristic are deleted after this many batches. */
const pruneEvery = 200;

/**
 * Most take-overs within one call. Then it fails and the caller tries again: otherwise two instances could take a characteristic from each
 * other for ever.
 */
const maxTakeOvers = 3;

/** Options of {@link ChartKeeper}. */
export interface ChartKeeperOptions {
  /** Name of this instance. */
  readonly owner: string;
  readonly store: ChartStore;
  readonly plan: ControlPlan;
  readonly now: () => Date;
  /** Called when there are new events on a characteristic's charts. */
  readonly onEvents: (characteristic: string) => void;
}

/** The result of recording a batch. */
export interface Recorded {
  readonly recorded: number;
  readonly duplicates: number;
  readonly version: number;
}

/**
 * Keeps the charts of the characteristics that this instance owns. Callers choose the instance by consistent hashing; the store checks at
 * each commit that it still is the owner.
 */
export class ChartKeeper {
  readonly #options: ChartKeeperOptions;
  readonly #owned = new Map<string, OwnedChart>();
  #batches = 0;

  constructor(options: ChartKeeperOptions) {
    this.#options = options;
  }

  /**
   * Records a batch with all resulting events, in one transaction.
   *
   * @returns `unknown` for a characteristic that is not in the plan, `contended` if other instances took it over again and again
   */
  record(characteristic: string, measurements: readonly Inspected[]): Recorded | "unknown" | "contended" {
    const { plan, store, now, onEvents, owner } = this.#options;
    const specification = plan.get(characteristic);
    if (specification === undefined) return "unknown";
    for (let attempt = 0; attempt <= maxTakeOvers; attempt++) {
      const owned = this.#owned.get(characteristic) ?? store.takeOver(characteristic, owner, now());
      // From here to the commit the state is newer than the store's. If anything throws, the next call reads it again from there.
      this.#owned.delete(characteristic);
      const { added, events } = this.#add(owned.state, specification, measurements);
      const committed = store.commit({ characteristic, ...owned, measurements: added, events, time: now() });
      if (!committed) continue;
      this.#owned.set(characteristic, owned);
      if (events.length > 0) onEvents(characteristic);
      if (++this.#batches % pruneEvery === 0) store.prune(characteristic);
      return { recorded: added.length, duplicates: measurements.length - added.length, version: owned.version };
    }
    return "contended";
  }

  /** Adds a batch to `state`, one station after the other. Returns the measurements that were new, and their events. */
  #add(
    state: ChartState,
    specification: Specification,
    measurements: readonly Inspected[],
  ): { added: Inspected[]; events: ChartEventBody[] } {
    const { characteristic, subgroupSize } = specification;
    const added: Inspected[] = [];
    const events: ChartEventBody[] = [];
    for (const station of new Set(measurements.map((each) => each.station))) {
      if (Object.keys(state.sources).some((other) => other !== station)) {
        const latest = this.#options.store.latestValuesAt(characteristic, station, subgroupSize);
        switchStation(state, specification, station, latest);
      }
      for (const measurement of measurements.filter((each) => each.station === station)) {
        const newEvents = addMeasurement(state, specification, measurement);
        if (newEvents === undefined) continue;
        added.push(measurement);
        events.push(...newEvents);
      }
    }
    return { added, events };
  }
}
