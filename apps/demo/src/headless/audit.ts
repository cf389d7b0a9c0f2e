import type { Source } from "../contracts/index.ts";
import { numberOf } from "../processes/settings.ts";
import { stationsOf } from "../stations/simulated-line.ts";

/** What happened to the simulated measurements. */
export interface Audit {
  readonly recorded: number;
  /** Not recorded, although a later one of the same station and characteristic is. */
  readonly lost: number;
  /** Recorded more than once. */
  readonly doubled: number;
  /** Sent again after a failure, and dropped because they were recorded already. */
  readonly repeated: number;
}

/**
 * Compares what was recorded with what the stations measured. Characteristics alternate, so the sequence numbers give their count.
 */
export function audit(sources: readonly Source[]): Audit {
  let recorded = 0;
  let lost = 0;
  let doubled = 0;
  let repeated = 0;
  for (const source of sources) {
    const expected = measuredUpTo(source);
    recorded += source.recorded;
    lost += Math.max(0, expected - source.recorded);
    doubled += Math.max(0, source.recorded - expected);
    repeated += source.duplicates;
  }
  return { recorded, lost, doubled, repeated };
}

/** How many measurements of the characteristic the station had made at its last recorded one. */
function measuredUpTo({ station, characteristic, lastSequence }: Source): number {
  const simulated = stationsOf(numberOf(station)).find(({ name }) => name === station);
  const names = simulated?.characteristics.map((each) => each.characteristic) ?? [characteristic];
  return Math.floor((lastSequence - 1 - names.indexOf(characteristic)) / names.length) + 1;
}
