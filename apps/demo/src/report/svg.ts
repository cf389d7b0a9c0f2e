import { countOf } from "../count-of.ts";
import type { Limits } from "../statistics/control-limits.ts";
import type { Histogram } from "../statistics/histogram.ts";
import { formatCharted, formatNumber } from "./format-number.ts";
import { escapeHtml } from "./html.ts";

/** Heights are in pixels. Horizontal positions are in percent, so that a plot fits any screen while its text keeps its size. */
const size = { height: 236, top: 12, bottom: 40, textLine: 14 };
const baseline = size.height - size.bottom;

/** More points than this cannot be distinguished at that width, so only the lowest and highest value of each part is drawn. */
const maxPoints = 1500;

/** Longer labels of the horizontal axis are shortened, so that they do not overlap. */
const maxLabelLength = 11;

/** The part of a histogram's width, in percent, that is left free for the outliers beyond an end of its axis. */
const outlierMargin = 15;

/** A point that violates a rule. */
export interface Mark {
  /** Index of the point, from 0. */
  readonly index: number;
  readonly title: string;
}

/** A point of a control chart, with its index from 0. */
interface DrawnPoint {
  readonly index: number;
  readonly value: number;
}

/** Explains the symbols of {@link controlChart}. */
export const controlChartLegend: string = legend([
  [dot("mark", 50, 6, 4.5, ""), "alarm"],
  [line("limit", 6), "control limits (UCL, LCL)"],
  [line("centre", 6), "centre line (CL)"],
  [line("zone", 6), "1 σ and 2 σ"],
]);

/** Explains the symbols of {@link histogramChart}. */
export function histogramLegend(hasLimits: boolean, outlierCount: number): string {
  const entries: [symbol: string, meaning: string][] = [];
  if (hasLimits) entries.push([line("limit", 6), "specification limits (LSL, USL)"]);
  if (outlierCount > 0) {
    entries.push([
      dot("mark", 50, 6, 4.5, ""),
      `${countOf(outlierCount, "outlier")}: in the indices, but not in the bars`,
    ]);
  }
  return entries.length === 0 ? "" : legend(entries);
}

/**
 * A control chart: points in order, centre line and limits, zones, and marks where a rule is violated.
 *
 * @param values NaN is not drawn, as for the first reading, which has no moving range
 * @param labelOf the time or label of the point at an index, which is shown below its number
 */
export function controlChart(
  title: string,
  values: Float64Array,
  limits: Limits | undefined,
  marks: Iterable<Mark>,
  labelOf: (index: number) => string = () => "",
): string {
  const lines = limits === undefined ? [] : [limits.lower, limits.centre, limits.upper];
  const drawn = thinned(values);
  const y = scale([...drawn.map(({ value }) => value), ...lines], baseline, size.top);
  const x = scale([0, values.length - 1], 0, 100);
  const parts: string[] = [];
  if (limits !== undefined) {
    const sigma = (limits.upper - limits.centre) / 3;
    for (const zone of [-2, -1, 1, 2]) {
      const at = limits.centre + zone * sigma;
      if (at > limits.lower) parts.push(line("zone", y(at)));
    }
    // An outlier squeezes the limits together, but their labels stay a line apart.
    const centre = y(limits.centre);
    for (const [name, value, at] of [
      ["UCL", limits.upper, Math.min(y(limits.upper), centre - size.textLine)],
      ["CL", limits.centre, centre],
      ["LCL", limits.lower, Math.max(y(limits.lower), centre + size.textLine)],
    ] as const) {
      parts.push(`<text x="100%" dx="8" y="${(at + 4).toFixed(1)}">${name} ${formatCharted(value, limits)}</text>`);
    }
  }
  // A polyline cannot have percentages, so a symbol stretches it.
  const path = drawn.map(({ index, value }) => `${x(index).toFixed(2)},${y(value).toFixed(1)}`);
  const id = Buffer.from(title).toString("base64url");
  parts.push(
    `<symbol id="${id}" viewBox="0 0 100 ${size.height}" preserveAspectRatio="none">`,
    `<polyline class="values" points="${path.join(" ")}"/></symbol><use href="#${id}"/>`,
  );
  if (values.length <= 200) {
    for (const { index, value } of drawn) parts.push(dot("value", x(index), y(value), 2, ""));
  }
  // Marks that would cover each other are drawn once, which bounds the size of the page.
  const spots = new Map<string, { readonly index: number; readonly titles: string[] }>();
  for (const { index, title } of marks) {
    const key = `${Math.round(x(index) * 4)} ${Math.round(y(values[index] ?? 0) / 2)}`;
    const spot = spots.get(key);
    if (spot === undefined) spots.set(key, { index, titles: [title] });
    else if (spot.index === index) spot.titles.push(title);
  }
  // Hundreds of large marks would cover the chart.
  const radius = spots.size > 1000 ? 1 : spots.size > 200 ? 2 : 4.5;
  for (const { index, titles } of spots.values()) {
    parts.push(dot("mark", x(index), y(values[index] ?? 0), radius, titles.join("\n")));
  }
  // The limits are drawn last, since the points of a long file would hide them.
  if (limits !== undefined) {
    parts.push(line("limit", y(limits.lower)), line("centre", y(limits.centre)), line("limit", y(limits.upper)));
  }
  const numbers = ticks(1, values.length).filter(Number.isInteger);
  parts.push(axis(numbers.map((number) => ({ x: x(number - 1), labels: [String(number), labelOf(number - 1)] }))));
  return svg(title, parts);
}

/** A histogram with the specification limits, and marks for the outliers that its bars omit. */
export function histogramChart(
  title: string,
  { from, to, counts }: Histogram,
  lower?: number,
  upper?: number,
  outliers: readonly number[] = [],
): string {
  const low = Math.min(from, lower ?? from);
  const high = Math.max(to, upper ?? to);
  const below = outliers.filter((value) => value < low);
  const above = outliers.filter((value) => value > high);
  const x = scale([low, high], below.length > 0 ? outlierMargin : 0, above.length > 0 ? 100 - outlierMargin : 100);
  const y = scale([0, ...counts], baseline, size.top + 2 * size.textLine);
  const width = (to - from) / Math.max(1, counts.length);
  const parts = counts.map((count, i) => {
    const left = x(from + i * width);
    const right = x(from + (i + 1) * width);
    return `<rect class="bin" x="${percent(left)}" y="${y(count).toFixed(1)}" width="${percent(Math.max(0.3, (right - left) * 0.96))}" height="${(y(0) - y(count)).toFixed(1)}"><title>${count}</title></rect>`;
  });
  for (const [name, value, top] of [
    ["LSL", lower, size.top],
    ["USL", upper, size.top + size.textLine],
  ] as const) {
    if (value === undefined) continue;
    parts.push(vertical("limit", x(value), top + 4, baseline), text(x(value), top, `${name} ${value}`, "start"));
  }
  // Outliers at the same place are drawn once, which bounds the size of the page.
  const onAxis = outliers.filter((value) => value >= low && value <= high);
  for (const value of new Map(onAxis.map((each) => [Math.round(x(each)), each])).values()) {
    parts.push(dot("mark", x(value), baseline - 5, 4.5, String(value)));
  }
  parts.push(offAxis(below, "start"), offAxis(above, "end"));
  parts.push(axis(ticks(low, high).map((value) => ({ x: x(value), labels: [formatNumber(value, (high - low) / 8)] }))));
  return svg(title, parts);
}

/** One mark at an end of the axis for all outliers beyond it, with the value of the farthest. */
function offAxis(outliers: readonly number[], end: "start" | "end"): string {
  if (outliers.length === 0) return "";
  const farthest = outliers.reduce((a, b) => (end === "start" ? Math.min(a, b) : Math.max(a, b)));
  const values = outliers.length === 1 ? String(farthest) : `${outliers.length} as far as ${farthest}`;
  const [x, label] = end === "start" ? [0, `← ${values}`] : [100, `${values} →`];
  return dot("mark", x, baseline - 5, 4.5, values) + text(x, baseline - 16, label, end);
}

/** Up to nine round numbers from `low` to `high`. */
function ticks(low: number, high: number): number[] {
  if (!(high > low)) return high === low ? [low] : [];
  const least = (high - low) / 8;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  return Array.from({ length: 9 }, (_, i) => (Math.ceil(low / step) + i) * step).filter(
    (value) => value <= high + step / 1e6,
  );
}

/** The horizontal axis. On a narrow screen, the style sheet hides some of its labels. */
function axis(marks: readonly { readonly x: number; readonly labels: readonly string[] }[]): string {
  const groups = marks.map(({ x, labels }) => {
    const texts = labels
      .filter((label) => label !== "")
      .map((label, row) => {
        const short = label.length > maxLabelLength ? `…${label.slice(1 - maxLabelLength)}` : label;
        return text(x, baseline + 8 + (row + 1) * size.textLine, short, "middle");
      });
    return `<g>${vertical("tick", x, baseline + 4, baseline + 9)}${texts.join("")}</g>`;
  });
  return `<g class="axis">${groups.join("")}</g>`;
}

function thinned(values: Float64Array): DrawnPoint[] {
  const stretch = values.length <= maxPoints ? 1 : Math.ceil((values.length * 2) / maxPoints);
  const drawn: DrawnPoint[] = [];
  for (let start = 0; start < values.length; start += stretch) {
    const part = values.subarray(start, start + stretch);
    const numbers = part.filter((value) => !Number.isNaN(value));
    if (numbers.length === 0) continue;
    const extremes = new Set([numbers.reduce((a, b) => Math.min(a, b)), numbers.reduce((a, b) => Math.max(a, b))]);
    const points = Array.from(extremes, (value) => ({ index: start + part.indexOf(value), value }));
    drawn.push(...points.sort((a, b) => a.index - b.index));
  }
  return drawn;
}

function legend(entries: readonly (readonly [symbol: string, meaning: string])[]): string {
  const items = entries.map(
    ([symbol, meaning]) => `<li><svg aria-hidden="true" width="18" height="11">${symbol}</svg> ${meaning}</li>`,
  );
  return `<ul class="legend">${items.join("")}</ul>`;
}

/** Returns a function that maps the range of `values` linearly to `start` … `end`. */
function scale(values: readonly number[], start: number, end: number): (value: number) => number {
  let low = Number.POSITIVE_INFINITY;
  let high = Number.NEGATIVE_INFINITY;
  for (const value of values) {
    low = Math.min(low, value);
    high = Math.max(high, value);
  }
  const span = high - low;
  return (value) => start + (span > 0 ? (value - low) / span : 0.5) * (end - start);
}

function percent(x: number): string {
  return `${x.toFixed(2)}%`;
}

function vertical(name: string, x: number, top: number, bottom: number): string {
  return `<line class="${name}" x1="${percent(x)}" x2="${percent(x)}" y1="${top}" y2="${bottom}"/>`;
}

function line(name: string, y: number): string {
  const at = y.toFixed(1);
  return `<line class="${name}" x1="0" x2="100%" y1="${at}" y2="${at}"/>`;
}

function dot(name: string, x: number, y: number, radius: number, title: string): string {
  const inside = title === "" ? "" : `<title>${escapeHtml(title)}</title>`;
  return `<circle class="${name}" cx="${percent(x)}" cy="${y.toFixed(1)}" r="${radius}">${inside}</circle>`;
}

function text(x: number, y: number, content: string, anchor: "start" | "middle" | "end"): string {
  return `<text x="${percent(x)}" y="${y.toFixed(1)}" text-anchor="${anchor}">${escapeHtml(content)}</text>`;
}

function svg(title: string, parts: readonly string[]): string {
  return `<svg role="img" height="${size.height}" aria-label="${escapeHtml(title)}"><title>${escapeHtml(title)}</title>${parts.join("")}</svg>`;
}
