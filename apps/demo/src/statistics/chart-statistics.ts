/* The limits, indices and marked points of a chart, for both the live page and the report on a file. Browsers import this file too. */

import type { Point, Specification } from "../contracts/index.ts";
import { type CapabilityIndices, capabilityIndices, type ProcessSpread } from "./capability.ts";
import {
  individualsLimits,
  type Limits,
  type PairOfLimits,
  sigmaFromSpread,
  xbarRLimits,
  xbarSLimits,
} from "./control-limits.ts";
import { isBeyondLimits } from "./nelson-rules.ts";
import { mean, standardDeviation } from "./summary.ts";

/** Computes the control limits from the points of the baseline. */
export function controlLimits({ chart, subgroupSize }: Specification, points: readonly Point[]): PairOfLimits {
  const locations = points.map(({ location }) => location);
  const spreads = points.flatMap(({ spread }) => spread ?? []);
  switch (chart) {
    case "xbar-r":
      return xbarRLimits(locations, spreads, subgroupSize);
    case "xbar-s":
      return xbarSLimits(locations, spreads, subgroupSize);
    case "i-mr":
      return individualsLimits(locations, spreads);
    default:
      return chart satisfies never;
  }
}

/**
 * Computes the capability of a process. Unlike the control limits, it describes all the given measurements, not only the baseline.
 *
 * @param spreads the spread chart's points for these measurements; `undefined` until the baseline is complete
 */
export function processCapability(
  { chart, subgroupSize, lower, upper }: Specification,
  values: readonly number[],
  spreads: readonly number[] | Float64Array | undefined,
): ProcessSpread & CapabilityIndices {
  const spread = {
    mean: values.length === 0 ? 0 : mean(values),
    sigmaWithin: spreads && sigmaFromSpread(chart, mean(spreads), subgroupSize),
    sigmaOverall: standardDeviation(values),
    lower,
    upper,
  };
  return { ...spread, ...capabilityIndices(spread) };
}

/**
 * The Nelson rules with which a point is marked. Its alarms do not suffice: to avoid duplicate tickets, consecutive points beyond the
 * limits raise only one alarm, but each point is marked.
 *
 * @param alarms the rules that raised an alarm at this point
 */
export function markedRules(
  value: number,
  limits: Limits,
  chart: "location" | "spread",
  alarms: readonly number[],
): number[] {
  const patterns = alarms.filter((rule) => rule !== 1);
  return isBeyondLimits(value, limits, chart) ? [1, ...patterns] : patterns;
}
