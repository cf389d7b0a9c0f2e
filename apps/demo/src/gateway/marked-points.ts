/* The page imports this file. */

import { markedRules } from "../statistics/chart-statistics.ts";
import type { Chart, Mark } from "./events.ts";

/** A point that violates Nelson rules. */
export interface MarkedPoint {
  readonly number: number;
  readonly value: number;
  readonly rules: readonly number[];
}

/** The points that the page marks on one panel of a chart, in order. */
export function markedPoints({ limits, points, marks }: Chart, panel: Mark["panel"]): MarkedPoint[] {
  if (limits === undefined) return [];
  const { lower, center: centre, upper } = limits[panel];
  return points.flatMap(({ number, [panel]: value }) => {
    if (value === null) return [];
    const alarms = marks.filter((mark) => mark.panel === panel && mark.point === number).map(({ rule }) => rule);
    const rules = markedRules(value, { lower, centre, upper }, panel, alarms);
    return rules.length === 0 ? [] : { number, value, rules };
  });
}
