/* The texts beside a control chart. */

import { markedPoints } from "./client.js";
import { visiblePoints } from "./control-chart.js";
import { clock, count, countOf, decimalsFor } from "./format.js";

/** @typedef {import("../src/gateway/events.ts").Chart} Chart */

/** The subgroup size, and how many parts were out of specification. @param {Chart} chart */
export function partsText({ subgroupSize, parts }) {
  const size = `Subgroup size ${subgroupSize ?? "unknown"}`;
  if (parts === undefined) return size;
  return `${size} · ${count(parts.outOfSpecification)} of ${countOf(parts.measured, "part")} out of specification`;
}

/**
 * @param {Chart} chart
 * @param {number | undefined} index among the visible points; absent for the last one
 */
export function pointText(chart, index) {
  const shown = chart.points.slice(-visiblePoints);
  const point = index === undefined ? shown.at(-1) : shown[index];
  if (point === undefined) return "";
  return `point ${point.number} · ${format(chart, point.location)} ${chart.unit} · ${clock(point.atMs)}`;
}

/** @param {Chart} chart @param {"location" | "spread"} panel */
export function limitsText(chart, panel) {
  if (chart.limits === undefined) return "collecting the baseline for the limits";
  const { lower, center, upper } = chart.limits[panel];
  return `LCL ${format(chart, lower)} · CL ${format(chart, center)} · UCL ${format(chart, upper)}`;
}

/** @param {Chart} chart */
export function lastValue(chart) {
  const last = chart.points.at(-1);
  return last === undefined ? "" : `${format(chart, last.location)} ${chart.unit}`;
}

/** Describes a panel in words, for screen readers. @param {Chart} chart @param {"location" | "spread"} panel */
export function describe(chart, panel) {
  const { length } = markedPoints(chart, panel);
  const violations = length === 0 ? "no violations" : countOf(length, "violation");
  return `${lastValue(chart)}, ${chart.limits === undefined ? "limits not yet known" : violations}`;
}

/** @param {Chart} chart @param {number} value */
function format(chart, value) {
  const { lower = 0, upper = 0 } = chart.limits?.location ?? {};
  return value.toFixed(decimalsFor((upper - lower) / 6));
}
