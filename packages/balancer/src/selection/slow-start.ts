import { assertAbove, assertOption, type Filled } from "../pool/options.ts";

/** Slow start: ramps up traffic to an endpoint that is new, restarted, or back from ejection. */
export interface SlowStartOptions {
  /** Time until the endpoint gets its full share of traffic, in milliseconds. Default 30,000. */
  readonly windowMs?: number | undefined;
  /** The fraction of its full traffic that an endpoint gets at the beginning of slow start, 0 to 1. Default 0.1. */
  readonly least?: number | undefined;
}

/** {@link SlowStartOptions} with every default filled in. */
export type SlowStartSettings = Filled<SlowStartOptions>;

/** Validates the slow start options and fills in their defaults. @throws RangeError for values out of range. */
export function slowStartSettings({ windowMs = 30_000, least = 0.1 }: SlowStartOptions): SlowStartSettings {
  assertAbove("slowStart.windowMs", windowMs, 0);
  assertOption("slowStart.least", least, least >= 0 && least <= 1, "0 to 1");
  return { windowMs, least };
}

/** The fraction of its traffic share that an endpoint gets `ageMs` into its slow start. Grows linearly. */
export function slowStartFactor(ageMs: number, { windowMs, least }: SlowStartSettings): number {
  return Math.min(1, Math.max(least, ageMs / windowMs));
}
